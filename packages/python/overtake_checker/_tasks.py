"""Lets the tasks that a function has started end. `asyncio.run` would cancel them, and their requests with them."""

import asyncio
import sys
import types
from collections.abc import Container
from typing import Any

# In seconds. The user's code may also start a task or a thread that never ends, such as a heartbeat.
PATIENCE = 5


class UserTasks:
    """Follows the tasks that the user's modules create on the running loop. Those of libraries rarely end."""

    def __init__(self, modules: Container[str]) -> None:
        self._modules = modules
        self._pending: set[asyncio.Task[Any]] = set()
        asyncio.get_running_loop().set_task_factory(self._create)

    def _create(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
        task = asyncio.Task(coroutine, loop=loop, **options)
        frame: types.FrameType | None = sys._getframe(1)
        while frame and frame.f_globals.get("__package__") == "asyncio":
            frame = frame.f_back
        module = frame.f_globals.get("__name__", "") if frame else ""
        if module == "__main__" or module in self._modules:
            self._pending.add(task)
            task.add_done_callback(self._pending.discard)
        return task

    async def wait(self) -> None:
        """Waits until they have ended, for a few seconds of the check's clock at most."""
        clock = asyncio.get_running_loop().time
        deadline = clock() + PATIENCE
        while self._pending and clock() < deadline:
            await asyncio.wait(self._pending, timeout=deadline - clock())
