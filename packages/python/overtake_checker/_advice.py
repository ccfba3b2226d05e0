"""Rewrites the command's advice, which is about flags and printed lines, for keywords and functions."""

import re

from ._flags import RENAMED, SERVERS, SWITCHES
from ._options import Options

# A space also matches a line break, because the command wraps its text.
_PHRASES = {
    r" \(expected: holds\)": "",
    r"print `overtake: result TEXT` for": "return",
    r"""set the mark ["`]skipped["`]""": "call `skip()`",
    r" \(in a file, `[^`]*`\)": "",
    r"""while checking "[^"]*job\.pickle (setup|invariant)\"""": r"in the \1",
    r""" note: while checking "[^"]*job\.pickle [^"]*\"""": "",
}


def reworded(text: str, is_one_process: bool = False) -> str:
    """Turns "add `--crashes 1`" and "add `crashes = 1`" into "add `crashes=1`", and so on."""
    for pattern, replacement in _PHRASES.items():
        text = re.sub(pattern.replace(" ", r"\s+"), replacement, text)
    if is_one_process:
        text = re.sub(r"(?m)^( *)client 1 returned\b", r"\1the calls returned", text)
    text = re.sub(r"`--([a-z-]+)(?:\s+([\w.]+))?`", _keyword, text)
    return re.sub(r"`([a-z-]+)\s+=\s+([^`]+)`", _keyword, text)


def _keyword(match: re.Match[str]) -> str:
    name, value = match[1].replace("-", "_"), match[2]
    if name in RENAMED:
        name, value = RENAMED[name], None
    if name not in Options.__annotations__:
        return match[0]
    if value is None:
        value = "True" if name in SWITCHES or name in SERVERS else "…"
    elif value in ("true", "false"):
        value = value.title()
    elif value[0].isalnum() and not value.isdigit():
        value = "…" if value.isupper() else f'"{value}"'
    return f"`{name}={value}`"
