"""Shows the progress of a check: behind the cursor on a terminal, and in lines of their own otherwise."""

import contextlib
import os
import sys
from collections.abc import Iterator
from typing import TextIO

from ._escape import for_log

MARK = "\x1e"
"""Starts each line of progress that the command writes to its standard error."""

# Saves the cursor and turns wrapping off, so that the test runner's line continues where it was.
_BEHIND_CURSOR = "\x1b7\x1b[?7l {}\x1b[K\x1b[?7h\x1b8"
_ERASE = "\x1b[K"
_runner_streams: list[TextIO] = []


@contextlib.contextmanager
def past_capture() -> Iterator[None]:
    """Sends progress to what is standard error now, even while a test runner redirects that later."""
    with open(os.dup(2), "w", encoding="utf-8", errors="replace") as stream:
        _runner_streams.append(stream)
        try:
            yield
        finally:
            _runner_streams.remove(stream)


class Progress:
    """The display for one run of the command."""

    def __init__(self, name: str, shares_terminal: bool) -> None:
        self._name = for_log(name)
        self._stream = _runner_streams[-1] if _runner_streams else sys.stderr
        self._has_shown = False
        is_terminal = self._stream is not None and self._stream.isatty() and os.environ.get("TERM") != "dumb"
        self.is_live = is_terminal and not shares_terminal

    def show(self, counts: str) -> None:
        if self.is_live:
            self._write(_BEHIND_CURSOR.format(f"overtake: {counts}"))
        else:
            # pytest has not ended the line of the current test.
            start = "\n" if _runner_streams and not self._has_shown else ""
            self._write(f"{start}overtake: {self._name}: {counts}\n")
        self._has_shown = True

    def close(self) -> None:
        if self.is_live and self._has_shown:
            self._write(_ERASE)

    def _write(self, text: str) -> None:
        # A closed pipe must not fail the check.
        with contextlib.suppress(OSError, ValueError):
            print(text, end="", file=self._stream, flush=True)
