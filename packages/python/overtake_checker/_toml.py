"""Writes `overtake.toml`. The standard library can only read TOML."""

import json
from collections.abc import Mapping, Sequence


def document(scenario: Mapping[str, object], clients: Sequence[Mapping[str, object]]) -> str:
    """A file with one scenario."""
    tables = [_table("scenario", scenario), *(_table("scenario.client", client) for client in clients)]
    return "\n".join(['package = "python"\n', *tables])


def _table(name: str, keys: Mapping[str, object]) -> str:
    return f"[[{name}]]\n" + "".join(f"{key} = {_value(value)}\n" for key, value in keys.items())


def _value(value: object) -> str:
    if isinstance(value, Mapping):
        return "{ " + ", ".join(f"{_value(key)} = {_value(item)}" for key, item in value.items()) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(_value, value)) + "]"
    # TOML has JSON's strings, except for surrogate pairs and an unescaped DEL.
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
