"""Tells Overtake which line of the user's code is running, in the extra replay of a counterexample.

A trace function follows that code, so a library may write its socket in Python or in C. A context variable carries the
line into the tasks and threads that the library starts for a call.
"""

from __future__ import annotations

import atexit
import contextvars
import functools
import importlib.machinery
import importlib.util
import os
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

# `ORIGIN_DESCRIPTOR` of the preloaded library.
DESCRIPTOR = 0x4F5A_0000
HERE = os.path.dirname(__file__)
STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
LIBRARY_FOLDERS = {"site-packages", "dist-packages", "overtake_checker"}

origin: contextvars.ContextVar[str] = contextvars.ContextVar("origin", default="")
reported = (0, "")


@functools.cache
def installed_in(folder: str) -> set[str]:
    """The top-level names of the distributions in a folder, such as that of `pip install --target`."""
    names: set[str] = set()
    try:
        for name in os.listdir(folder):
            if name.endswith(".dist-info"):
                with open(os.path.join(folder, name, "RECORD"), encoding="utf-8") as record:
                    names.update(line.split(",")[0].split("/")[0] for line in record)
    except (OSError, ValueError):
        pass
    return names - {os.pardir}


@functools.cache
def own_path(file: str) -> str:
    """The absolute path of a file of the user's, and an empty string for any other."""
    path = os.path.abspath(file)
    if file.startswith("<") or path.startswith((STANDARD_LIBRARY, HERE)) or LIBRARY_FOLDERS & set(path.split(os.sep)):
        return ""
    folders = map(os.path.abspath, sys.path)
    return "" if any(os.path.relpath(path, it).split(os.sep)[0] in installed_in(it) for it in folders) else path


def innermost_line(frame: FrameType | None) -> str:
    while frame is not None:
        if path := own_path(frame.f_code.co_filename):
            return f"{path}:{frame.f_lineno}"
        frame = frame.f_back
    return ""


def report() -> None:
    global reported
    now = (threading.get_ident(), origin.get())
    if now != reported:
        reported = now
        os.write(DESCRIPTOR, os.fsencode(now[1]))


def trace_own_code(frame: FrameType, event: str, _argument: object) -> Callable[..., Any]:
    origin.set(innermost_line(frame.f_back if event == "return" else frame))
    report()
    return trace_own_code


def trace_calls(frame: FrameType, event: str, argument: object) -> Callable[..., Any] | None:
    if own_path(frame.f_code.co_filename):
        return trace_own_code(frame, event, argument)
    report()
    return None


def run_shadowed_module() -> None:
    """Runs the `sitecustomize` that Python would have found without this one."""
    sys.path[:] = [folder for folder in sys.path if folder != HERE]
    spec = importlib.machinery.PathFinder.find_spec(__name__)
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(importlib.util.module_from_spec(spec))


run_shadowed_module()
# The trace function must not outlive the modules that it uses.
atexit.register(sys.settrace, None)
threading.settrace(trace_calls)
sys.settrace(trace_calls)
