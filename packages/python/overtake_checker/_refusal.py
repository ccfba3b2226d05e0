"""Ends a check whose functions cannot be checked. A mere failure would pass under `may_fail`."""

import os
import sys
import warnings
from typing import NoReturn, TextIO

from ._job import REFUSAL
from ._marks import tell

_folder = ""


def install(folder: str) -> None:
    """Sets the folder of the check, and refuses a coroutine that is never awaited."""
    global _folder
    _folder = folder
    show = warnings.showwarning

    def show_or_refuse(
        message: Warning | str,
        category: type[Warning],
        filename: str,
        lineno: int,
        file: TextIO | None = None,
        line: str | None = None,
    ) -> None:
        # During shutdown, the coroutines that remain are those of tasks which nobody waits for.
        if category is RuntimeWarning and "was never awaited" in str(message) and not sys.is_finalizing():
            refuse(f"{filename}:{lineno}: {message}, so its requests are not checked; add `await`")
        show(message, category, filename, lineno, file, line)

    warnings.filterwarnings("always", "coroutine .* was never awaited", RuntimeWarning)
    warnings.showwarning = show_or_refuse


def refuse(reason: str) -> NoReturn:
    """Makes the check raise `NotCheckable` with this text."""
    with open(os.path.join(_folder, REFUSAL), "w", encoding="utf-8", errors="backslashreplace") as file:
        file.write(reason)
    # A replay from the command line has no test to read that file.
    os.write(2, f"{reason}\n".encode(errors="backslashreplace"))
    # Overtake ends the search at a directive that it does not know.
    tell(f"refuse {reason.splitlines()[-1]}")
    os._exit(1)
