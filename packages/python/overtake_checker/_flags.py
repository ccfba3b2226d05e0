"""Translates between keywords and the flags of the command."""

import difflib
import os
from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from ._options import Options, ScenarioOptions, SearchFlags, SharedFlags

SERVERS = ("redis", "postgres", "mongodb", "zookeeper", "memcached")
RENAMED = {"check": "invariant", "serial": "one_process", "stats": "verbose"}
SWITCHES = {name for name, kind in Options.__annotations__.items() if kind is bool}


def validated(options: Mapping[str, Any]) -> dict[str, Any]:
    """The options with their defaults. None stands for a default too."""
    for name, value in options.items():
        if name not in Options.__annotations__:
            near = [RENAMED[name]] if name in RENAMED else difflib.get_close_matches(name, Options.__annotations__)
            raise TypeError(f"unknown keyword `{name}`" + (f"; did you mean `{near[0]}`?" if near else ""))
        if name in SWITCHES and not isinstance(value, bool | None):
            raise TypeError(f"`{name}` must be True or False, not {value!r}")
    for server in SERVERS:
        if not isinstance(options.get(server), int | None):
            raise TypeError(f"write `{server}=True`: a check has servers of its own, and takes no address or client")
    if not any(options.get(server) for server in SERVERS):
        raise TypeError("there is no server; add one of " + ", ".join(f"`{server}=True`" for server in SERVERS))
    return {"deny_warnings": True} | {name: value for name, value in options.items() if value is not None}


def scenario_keys(options: Mapping[str, Any]) -> dict[str, object]:
    """The keys of `overtake.toml`."""
    keys: dict[str, object] = {}
    for name, value in options.items():
        if name in ("ignore", "without"):
            keys[name] = [value] if isinstance(value, str) else list(value)
        elif name in ScenarioOptions.__annotations__:
            keys[_dashed(name)] = value if isinstance(value, int) else _text(value)
    return keys


def command_flags(options: Mapping[str, Any]) -> list[str]:
    """The flags that are no keys of `overtake.toml`."""
    flags = []
    for name, value in options.items():
        if name in SharedFlags.__annotations__ | SearchFlags.__annotations__ and value is not False:
            value = os.path.abspath(value) if name in ("junit", "postgres_bin") else value
            flags.append(f"--{_dashed(name)}" + ("" if value is True else f"={_text(value)}"))
    return flags


def _dashed(name: str) -> str:
    return name.replace("_", "-")


def _text(value: object) -> str:
    return f"{value.total_seconds():f}" if isinstance(value, timedelta) else str(value)
