"""What a process does as a client, a setup or an invariant."""

import pickle
import sys
from collections.abc import Sequence

from . import _django, _marks, _refusal
from ._calls import Call
from ._checker import CheckInClient
from ._job import Job
from ._marks import Skipped, tell
from ._outcome import Outcome, outcome_of
from ._results import result_text
from ._tracebacks import describe
from ._unpacking import Finder


def run(job: Job, folder: str, role: str, arguments: Sequence[str]) -> int:
    """Plays the role, and returns the exit code."""
    _marks.is_client = True
    _refusal.install(folder)
    # The arguments name the order of the calls, on which the user's code must not depend.
    del sys.argv[1:]
    part = {"client": "".join(arguments), "together": "calls", "serial": "calls"}.get(role, role)
    calls = _load(job, part)
    if part == "calls":
        from ._one_process import run_calls

        return run_calls(job, calls, arguments if role == "serial" else None)
    if role == "setup" and job["django"] and job["migrates"]:
        calls.insert(0, Call(_django.migrate, (), {}))
    for call in calls:
        outcome = outcome_of(call)
        if isinstance(outcome.error, Skipped) and role != "client":
            _refusal.refuse(f"the {role} has called `skip()`, which is only for clients")
        if outcome.error and not isinstance(outcome.error, Skipped):
            print(describe(outcome.error), file=sys.stderr)
            return 1
    if role == "client":
        _declare(outcome)
    elif role == "invariant" and outcome.value is not None and not outcome.value:
        print(f"the invariant returned {outcome.value!r}", file=sys.stderr)
        return 1
    return 0


def _load(job: Job, part: str) -> list[Call]:
    sys.meta_path.insert(0, Finder(job["modules"]))
    try:
        if job["django"]:
            _django.configure(job["django"])
        calls: list[Call] = pickle.loads(job["parts"][part]) if part in job["parts"] else []
    except CheckInClient:
        _refusal.refuse("a module starts a check when it is imported; move that call into a test or a function")
    except BaseException as error:
        _refusal.refuse(f"the functions cannot be loaded in a new process:\n{describe(error)}")
    return calls


def _declare(outcome: Outcome) -> None:
    if outcome.error:
        tell("mark skipped")
    elif outcome.value is not None:
        tell(f"result {result_text(outcome.value)}")
