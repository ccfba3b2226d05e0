"""What a check returns or raises."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any


class _Verdict:
    __module__ = "overtake_checker"

    text: str
    """What the `overtake` command has printed."""
    report: Mapping[str, Any]
    """The JSON of `overtake check --json` for this scenario. It is empty for a guard."""
    traces: Sequence[Path]
    """The traces of this check's counterexamples, warnings and notices."""

    def __init__(self, text: str, report: Mapping[str, Any] | None = None, traces: Sequence[Path] = ()) -> None:
        self.text, self.report, self.traces = text, report or {}, traces

    def __str__(self) -> str:
        return self.text


class Passed(_Verdict):
    """No run violates a property. The text says what ran, and has every bound and assumption."""

    __module__ = "overtake_checker"

    def __repr__(self) -> str:
        return f"Passed({self.text!r})"


class CheckError(_Verdict, Exception):
    """A check has not passed."""

    __module__ = "overtake_checker"


class Violation(CheckError, AssertionError):
    """A run violates a property, or a pass has a warning. The text is the counterexample."""

    __module__ = "overtake_checker"


class Inconclusive(CheckError):
    """The search has ended with neither a violation nor a pass, for example at its time limit."""

    __module__ = "overtake_checker"


class NotCheckable(CheckError):
    """The clients do something that Overtake cannot control or compare."""

    __module__ = "overtake_checker"
