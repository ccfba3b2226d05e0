"""Runs all calls in one process, concurrently or in a serial order, and declares their results."""

import asyncio
import inspect
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from ._calls import Call
from ._job import A_CALL_SKIPS, Job
from ._marks import Skipped, tell
from ._outcome import Outcome, finished, started
from ._refusal import refuse
from ._results import result_text
from ._tracebacks import describe

_LEFT_OUT = "<left out>"


def run_calls(job: Job, calls: Sequence[Call], order: Sequence[str] | None) -> int:
    """Returns the exit code. `order` is one of `serial_orders`, or None to run the calls concurrently."""
    texts = asyncio.run(_results(job, calls, order))
    if texts is None:
        return 1
    # Calls of one kind are interchangeable, so it does not matter which of them has which result.
    for kind in set(job["kinds"]):
        places = [at for at, other in enumerate(job["kinds"]) if other == kind]
        for at, text in zip(places, sorted(texts[at] for at in places), strict=True):
            texts[at] = text
    if set(texts) != {"None"}:
        tell(f"result {', '.join(texts)}")
    return 0


async def _results(job: Job, calls: Sequence[Call], order: Sequence[str] | None) -> list[str] | None:
    """The result of each call, or None if one has failed that must not."""
    with ThreadPoolExecutor(len(calls)) as threads:

        async def run(call: Call) -> tuple[str, BaseException | None]:
            loop = asyncio.get_running_loop()
            if inspect.iscoroutinefunction(call.function):
                outcome = await finished(call, started(call))
                return _text(outcome), outcome.error
            outcome, text = await loop.run_in_executor(threads, _in_thread, call)
            outcome = await finished(call, outcome)
            return text or _text(outcome), outcome.error

        if order is None:
            ends = dict(enumerate(await asyncio.gather(*map(run, calls))))
        else:
            ends = {}
            for step in order:
                index = int(step.rstrip("?"))
                # A task of its own gives each call its own context variables, as `gather` does.
                text, error = await asyncio.create_task(run(calls[index]))
                ends[index] = _LEFT_OUT if step.endswith("?") else text, error
    for _, error in ends.values():
        if isinstance(error, Skipped):
            if not job["may_leave_out"]:
                refuse(A_CALL_SKIPS)
        elif error is not None:
            print(describe(error), file=sys.stderr)
            if not job["may_fail"]:
                return None
    return [ends[index][0] if index in ends else _LEFT_OUT for index in range(len(calls))]


def _in_thread(call: Call) -> tuple[Outcome, str | None]:
    # Reading a lazy value, such as a Django QuerySet, belongs to the call and must not block the event loop.
    outcome = started(call)
    return outcome, None if inspect.isawaitable(outcome.value) else _text(outcome)


def _text(outcome: Outcome) -> str:
    return result_text(outcome.value) if outcome.error is None else _LEFT_OUT
