"""Shows what a user should know about a check, and what must not fail the test."""

import os
import sys
import types
import warnings
from collections.abc import Mapping
from typing import Any

from ._escape import for_log

_PACKAGE = os.path.join(os.path.dirname(__file__), "")


class Notice(UserWarning):
    """A check has a notice, or the test has a patch that clients do not see. No filter makes it an error."""

    __module__ = "overtake_checker"


def text_of(notice: Mapping[str, Any]) -> str:
    """Describes an entry of the report's `notices`."""
    trace = f"\ntrace: {notice['file']}" if notice["file"] else ""
    return f"{notice['message']}\nhelp: {notice['help']}{trace}"


def show(text: str) -> None:
    """Issues a `Notice` for the line that has called this package."""
    frame: types.FrameType = sys._getframe()
    level = 1
    while frame.f_back and frame.f_code.co_filename.startswith(_PACKAGE):
        frame, level = frame.f_back, level + 1
    try:
        warnings.warn(Notice(for_log(text)), stacklevel=level)
    except Notice as notice:
        warnings.showwarning(notice, Notice, frame.f_code.co_filename, frame.f_lineno)
