"""Runs all calls in one process, concurrently or in a serial order, and declares their results."""

import asyncio
import inspect
import os
import re
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ._background import has_threads, wait_for_threads
from ._calls import Call
from ._job import A_CALL_SKIPS, SUCCEEDED, Job
from ._marks import Skipped, tell
from ._outcome import Outcome, finished, started
from ._refusal import refuse
from ._results import result_text
from ._tasks import UserTasks
from ._tracebacks import describe

_LEFT_OUT = "<left out>"
_RANDOM_WORD = re.compile(r"(?=[\w+/-]*\d)[\w+/-]{8,}")


class _End(NamedTuple):
    text: str
    error: BaseException | None = None


def run_calls(job: Job, calls: Sequence[Call], order: Sequence[str] | None) -> int:
    """Returns the exit code.

    `order` is None to run the calls concurrently. Otherwise it has the indices of the calls, as the command has planned
    them. A call whose index ends with "?" runs, but its result does not count.
    """
    kinds = _planned_kinds(job)
    ends = asyncio.run(_ends(job, calls, order))
    errors = [end.error for end in ends if end.error is not None]
    failures = [error for error in errors if not isinstance(error, Skipped)]
    for failure in failures:
        print(describe(failure), file=sys.stderr)
    if failures and (len(errors) == len(calls) or not job["may_fail"]):
        return 1
    if len(errors) == len(calls):
        tell("mark skipped")
    elif errors and not job["may_leave_out"]:
        refuse(A_CALL_SKIPS)
    elif job["may_leave_out"] or any(end.text != "None" for end in ends):
        tell(f"result {_listed(job, sorted_by_kind([end.text for end in ends], kinds))}")
    return 0


def _planned_kinds(job: Job) -> list[int]:
    """The serial orders never swap calls of one kind. A file of 0.1.3 lists its orders, and its job has their kinds."""
    planned = os.environ.get("OVERTAKE_CALL_KINDS")
    return [int(kind) for kind in planned.split(",")] if planned else job["kinds"]


def sorted_by_kind(texts: Sequence[str], kinds: Sequence[int]) -> list[str]:
    """Sorts the results of each kind among its places, by what is not random in them."""
    pairs = sorted(zip(texts, kinds, strict=True), key=lambda pair: (_RANDOM_WORD.sub("", pair[0]), pair[0]))
    rest = {kind: [text for text, its in pairs if its == kind] for kind in kinds}
    return [rest[kind].pop(0) for kind in kinds]


def _listed(job: Job, texts: Sequence[str]) -> str:
    shown = {_LEFT_OUT: "<failed or skipped>" if job["may_fail"] else "<skipped>"}
    if set(texts) <= {"None", _LEFT_OUT}:
        shown["None"] = SUCCEEDED
    return ", ".join(shown.get(text, text) for text in texts)


async def _ends(job: Job, calls: Sequence[Call], order: Sequence[str] | None) -> list[_End]:
    tasks = UserTasks(job["modules"])
    with ThreadPoolExecutor(len(calls)) as threads:
        if order is None:
            ends = await asyncio.gather(*(_end(call, threads) for call in calls))
            await _wait(tasks, threads)
            return ends
        ends = [_End(_LEFT_OUT)] * len(calls)
        for step in order:
            index = int(step.rstrip("?"))
            # A task of its own gives each call its own context variables, as `gather` does.
            end = await asyncio.create_task(_end(calls[index], threads))
            ends[index] = end._replace(text=_LEFT_OUT) if step.endswith("?") else end
            await _wait(tasks, threads)
        return ends


async def _wait(tasks: UserTasks, threads: ThreadPoolExecutor) -> None:
    await tasks.wait()
    if has_threads():
        await asyncio.get_running_loop().run_in_executor(threads, wait_for_threads)


async def _end(call: Call, threads: ThreadPoolExecutor) -> _End:
    if inspect.iscoroutinefunction(call.function):
        outcome, text = started(call), None
    else:
        outcome, text = await asyncio.get_running_loop().run_in_executor(threads, _in_thread, call)
    # A lambda may return a coroutine.
    outcome = await finished(call, outcome)
    return _End(text or _text(outcome), outcome.error)


def _in_thread(call: Call) -> tuple[Outcome, str | None]:
    # Reading a lazy value, such as a Django QuerySet, belongs to the call and must not block the event loop.
    outcome = started(call)
    return outcome, None if inspect.isawaitable(outcome.value) else _text(outcome)


def _text(outcome: Outcome) -> str:
    return result_text(outcome.value) if outcome.error is None else _LEFT_OUT
