"""What a process does as a client, a setup or an invariant."""

import os
import pickle
import sys
from collections.abc import Sequence

from . import _background, _django, _effects, _marks, _private, _refusal, _template
from ._calls import Call
from ._checker import CheckInClient
from ._job import RETURNED_NONE, SKIPPED, SUCCEEDED, Job
from ._marks import Skipped, tell
from ._outcome import Outcome, outcome_of
from ._results import result_text
from ._tracebacks import describe
from ._unpacking import Finder


def run(job: Job, folder: str, role: str, arguments: Sequence[str]) -> int:
    """Plays the role, and returns the exit code."""
    _marks.is_client = True
    _refusal.install(folder)
    # A module may parse the command line when it is imported.
    del sys.argv[1:]
    part = {"client": "".join(arguments), "together": "calls", "serial": "calls"}.get(role, role)
    if role not in ("setup", "invariant"):
        _background.install(job["modules"])
    with _template.importing():
        calls = _load(job, part)
    _effects.are_counted = role not in ("setup", "invariant")
    if part == "calls":
        from ._one_process import run_calls

        return run_calls(job, calls, arguments if role == "serial" else None)
    if role == "setup":
        if job["migrates"]:
            _require("Django's `migrate`", outcome_of(Call(_django.migrate, (), {}), ()))
        for call in calls:
            _require("the setup", outcome_of(call, job["modules"]))
        return 0
    outcome = outcome_of(calls[0], job["modules"])
    failure = _client(job, folder, outcome) if role == "client" else _invariant(outcome)
    _background.wait_for_threads()
    if failure:
        print(failure, file=sys.stderr)
    return 1 if failure else 0


def _load(job: Job, part: str) -> list[Call]:
    sys.meta_path.insert(0, Finder(job["modules"]))
    private = _load_private(job.get("private"))
    os.environ.update(private["variables"])
    try:
        if django := job["django"]:
            _django.configure(django["module"], private["overrides"] or django["overrides"])
        calls: list[Call] = pickle.loads(job["parts"][part]) if part in job["parts"] else []
    except CheckInClient:
        _refusal.refuse("a module starts a check when it is imported; move that call into a test or a function")
    except BaseException as error:
        _refusal.refuse(f"the functions cannot be loaded in a new process:\n{describe(error)}")
    return calls


def _load_private(path: str | None) -> _private.Private:
    if path is None:
        return _private.Private(variables={}, overrides=None)
    return _private.read(path) or _refusal.refuse(
        f"the variables and settings that the test has changed were in {path}, which is gone; run the test again"
    )


def _require(what: str, outcome: Outcome) -> None:
    if outcome.error is not None:
        _refusal.refuse(f"{what} has failed:\n{describe(outcome.error)}")


def _client(job: Job, folder: str, outcome: Outcome) -> str | None:
    """Declares how a client has ended, or returns its failure."""
    if isinstance(outcome.error, Skipped):
        _note(folder, SKIPPED)
        tell("mark skipped")
    elif outcome.error is not None:
        return describe(outcome.error)
    elif outcome.value is not None:
        tell(f"result {result_text(outcome.value)}")
    elif job["declares_success"]:
        tell(f"result {SUCCEEDED}")
    else:
        _note(folder, RETURNED_NONE)
    return None


def _note(folder: str, file: str) -> None:
    try:
        os.close(os.open(os.path.join(folder, file), os.O_CREAT | os.O_WRONLY, 0o666))
    except OSError as error:
        _refusal.refuse(f"a client cannot write to the folder of its check: {error}")


def _invariant(outcome: Outcome) -> str | None:
    """Returns the invariant's failure."""
    if isinstance(outcome.error, Skipped):
        _refusal.refuse("the invariant has called `skip()`, which is only for clients")
    if outcome.error is not None:
        return describe(outcome.error)
    return None if outcome.value is None or outcome.value else f"the invariant returned {outcome.value!r}"
