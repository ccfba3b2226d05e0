"""Describes an exception of the user's code."""

import os
import re
import traceback

_HIDDEN = (os.path.join(os.path.dirname(__file__), ""), "<frozen importlib")


def describe(error: BaseException) -> str:
    """A traceback without this package's frames. Its last line has the type and the whole message."""
    report = traceback.TracebackException.from_exception(error)
    report.stack[:] = [frame for frame in report.stack if not frame.filename.startswith(_HIDDEN)]
    parts, ending = list(report.format()), list(report.format_exception_only())
    # pytest explains each part of a failed assertion, down to the connection pool.
    summary = " ".join(re.split(r"\n \+ +(?:where|and) ", "".join(ending))[0].split())
    if isinstance(error, AssertionError) and not error.args and report.stack:
        summary += f": {report.stack[-1].line}"
    if parts[-len(ending) :] == ending:
        del parts[-len(ending) :]
    # The members of an exception group follow its own message.
    members = getattr(error, "exceptions", ())
    if isinstance(members, tuple) and members:
        summary += ": " + "; ".join(describe(member).rpartition("\n")[2] for member in members)
    return "".join(parts) + summary
