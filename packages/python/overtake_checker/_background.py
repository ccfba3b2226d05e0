"""Follows the work that a client leaves to threads and tasks, so that an exception in it is not lost."""

import asyncio
import atexit
import functools
import os
import sys
import threading
import time
from collections.abc import Callable, Container
from concurrent.futures import Future
from typing import Any

from ._tasks import PATIENCE
from ._tracebacks import describe

_threads: list[threading.Thread] = []


def install(modules: Container[str]) -> None:
    """Starts to follow this process's tasks and futures, and the threads that these modules start."""
    _follow_threads(modules)
    _follow_futures()
    _follow_tasks()


def has_threads() -> bool:
    """Whether `wait_for_threads` would wait."""
    return any(thread.is_alive() for thread in _threads)


def wait_for_threads() -> None:
    """Gives the user's threads a few seconds to end. The end of the process would kill a daemon thread."""
    deadline = time.monotonic() + PATIENCE
    while _threads:
        _threads.pop().join(max(0, deadline - time.monotonic()))


def _report(heading: str, error: BaseException) -> None:
    try:
        text = describe(error)
    except Exception:
        # A task may be destroyed so late in the shutdown that `traceback` no longer works.
        text = repr(error)
    os.write(2, f"{heading}\n{text}\n".encode(errors="backslashreplace"))


def _follow_threads(modules: Container[str]) -> None:
    start = threading.Thread.start

    @functools.wraps(start)
    def start_and_follow(self: threading.Thread) -> None:
        start(self)
        module = sys._getframe(1).f_globals.get("__name__", "")
        if module == "__main__" or module in modules:
            _threads.append(self)

    threading.Thread.start = start_and_follow  # type: ignore[method-assign]


def _follow_futures() -> None:
    """A thread pool keeps an exception in its future, and says nothing if nobody asks for it."""
    unseen: dict[Future[Any], BaseException] = {}
    set_exception = Future.set_exception

    def set_and_note(self: Future[Any], exception: BaseException | None) -> None:
        if exception is not None:
            unseen[self] = exception
        set_exception(self, exception)

    def noting(read: Callable[..., Any]) -> Callable[..., Any]:
        def read_and_note(self: Future[Any], timeout: float | None = None) -> Any:
            try:
                return read(self, timeout)
            finally:
                unseen.pop(self, None)

        return read_and_note

    methods = {"set_exception": set_and_note, "result": noting(Future.result), "exception": noting(Future.exception)}
    for name, method in methods.items():
        setattr(Future, name, method)

    @atexit.register
    def report_unseen() -> None:
        for error in list(unseen.values()):
            _report("Future exception was never retrieved", error)


def _follow_tasks() -> None:
    """Overtake looks for asyncio's report on standard error, but an application may send its log elsewhere."""
    log = asyncio.BaseEventLoop.default_exception_handler

    def report_or_log(self: asyncio.BaseEventLoop, context: dict[str, Any]) -> None:
        message, error = context.get("message", ""), context.get("exception")
        if error is not None and (message.endswith("never retrieved") or message.startswith("Exception in callback")):
            _report(message, error)
        else:
            log(self, context)

    asyncio.BaseEventLoop.default_exception_handler = report_or_log  # type: ignore[method-assign]
