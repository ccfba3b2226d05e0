"""Escapes users' text for a terminal or a CI log, as the command does with its own output."""

import re

_UNPRINTABLE = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")
# GitHub reads a workflow command from `::` at the start of a line, and from `##[` anywhere.
_COMMAND = re.compile(r"^([^\S\n]*):(?=:)", re.MULTILINE)


def for_log(text: str) -> str:
    """The text without control characters, line separators and workflow commands."""
    text = _UNPRINTABLE.sub(lambda found: f"\\u{ord(found[0]):04x}", text)
    return _COMMAND.sub(r"\1\\u003a", text).replace("##[", "##\\u005b")
