"""What a client can say about itself."""

import os
import time
from typing import NoReturn

is_client = False
"""Whether this process is one that Overtake has started."""


class Skipped(BaseException):
    """Ends a client. `except Exception` does not catch it."""


def tell(directive: str) -> None:
    """Sends a line to Overtake, even if the client has redirected `sys.stdout`."""
    line = f"overtake: {directive}\n".encode(errors="backslashreplace")
    while line:
        line = line[os.write(1, line) :]


def skip() -> NoReturn:
    """Ends a client that has rightly done nothing, so that a serial order may leave it out."""
    if not is_client:
        raise RuntimeError("`skip()` is for the clients of a check")
    raise Skipped


class critical_section:
    """Marks code in which at most one client may be, for `with` and `async with`. It does nothing outside a check."""

    # Overtake sees a mark only while the client waits, and the body may never do so.
    _SECONDS = 0.001

    def __enter__(self) -> None:
        if is_client:
            tell("mark holds")

    def __exit__(self, *exception: object) -> None:
        if is_client:
            time.sleep(self._SECONDS)
            tell("unmark holds")

    async def __aenter__(self) -> None:
        self.__enter__()

    async def __aexit__(self, *exception: object) -> None:
        import asyncio

        if is_client:
            try:
                await asyncio.sleep(self._SECONDS)
            finally:
                tell("unmark holds")
