"""Makes one call, synchronous or async, and catches how it ends."""

import types
from collections.abc import Awaitable, Container
from typing import NamedTuple

from ._calls import Call
from ._refusal import refuse


class Outcome(NamedTuple):
    """A return value or an exception."""

    value: object = None
    error: BaseException | None = None


def outcome_of(call: Call, user_modules: Container[str]) -> Outcome:
    """Runs the call to its end, on an event loop of its own if it needs one."""
    outcome = started(call)
    if not isinstance(outcome.value, Awaitable):
        return outcome
    import asyncio

    from ._tasks import UserTasks

    async def main() -> Outcome:
        tasks = UserTasks(user_modules)
        end = await finished(call, outcome)
        await tasks.wait()
        return end

    return asyncio.run(main())


def started(call: Call) -> Outcome:
    """Calls the function. The value may still have to be awaited."""
    try:
        return _returned(call, call())
    except BaseException as error:
        return _raised(error)


async def finished(call: Call, outcome: Outcome) -> Outcome:
    """Awaits the value for as long as it is awaitable."""
    try:
        while isinstance(outcome.value, Awaitable):
            outcome = _returned(call, await outcome.value)
    except BaseException as error:
        return _raised(error)
    return outcome


def _returned(call: Call, value: object) -> Outcome:
    if isinstance(value, types.GeneratorType | types.AsyncGeneratorType):
        refuse(f"`{call.name}` has returned a generator, whose body has not run; consume it, as with `list(…)`")
    return Outcome(value)


def _raised(error: BaseException) -> Outcome:
    return Outcome() if isinstance(error, SystemExit) and not error.code else Outcome(error=error)
