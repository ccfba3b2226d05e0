"""The entry points."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from . import _marks
from ._calls import call
from ._effects import effect
from ._escape import for_log
from ._options import FilePath, Options
from ._verdicts import Passed

if TYPE_CHECKING:
    from typing_extensions import Unpack

Clients = Callable[..., object] | Sequence[Callable[..., object]]


class CheckInClient(BaseException):
    """A client has imported a script that starts a check. The import ends there."""


class Checker:
    """Runs checks. This is the type of the pytest fixture `overtake`."""

    call = staticmethod(call)
    effect = staticmethod(effect)
    skip = staticmethod(_marks.skip)
    critical_section = _marks.critical_section

    def __init__(
        self,
        test: str | None = None,
        directory: Path | None = None,
        out: Path | None = None,
        environment: Mapping[str, str] | None = None,
    ) -> None:
        """Creates a checker for a test framework.

        Args:
            test: The name of the test, which names its scenarios and their folders.
            directory: The folder in which printed commands must work.
            out: The default of the keyword `out`.
            environment: The variables before the test. Those that it changes are kept for replays, outside `out`.
        """
        self._test, self._directory, self._out, self._environment = test, directory, out, environment

    def __reduce__(self) -> tuple[type[Checker], tuple[()]]:
        # A closure that calls `overtake.skip()` takes the fixture with it.
        return Checker, ()

    def check(self, client: Clients, /, **options: Unpack[Options]) -> Passed:
        """Runs concurrent clients, and explores the orders of their requests.

        The results and the final data must be those of running one client after another.

        Args:
            client: A function, synchronous or async, or a list with one for each client. Its return value is the
                client's result, and an exception is its failure.
            clients: The number of clients that run a single function. The default is 2.
            args: Arguments for every client. Use `call` for clients that differ.
            background: A worker, or a list of them, that is there before the clients start. It need not return, and
                stops when the clients have ended and it is idle.
            setup: A function that creates the initial data.
            invariant: A function that reads the final data, and fails by raising or by returning False.
            one_process: Whether the calls share one process, as threads or asyncio tasks.
            options: A server, such as `redis=True`, and any other flag of `overtake run`.

        Raises:
            Violation: A run violates a property, or has a warning and `deny_warnings` is not False, or has a notice
                and `deny_notices` is True.
            Inconclusive: The search has reached a limit.
            NotCheckable: The clients do something that Overtake cannot control or compare.
        """
        __tracebackhide__ = True
        return self._run(client, options, None)

    def guard(self, trace: FilePath, client: Clients, /, **options: Unpack[Options]) -> Passed:
        """Replays a stored trace, and raises `Violation` while it shows its bug.

        If it does not, a search within its bounds decides. The other arguments and errors are those of `check`.
        """
        __tracebackhide__ = True
        return self._run(client, options, Path(trace).absolute())

    def _run(self, client: Clients, options: Options, trace: Path | None) -> Passed:
        __tracebackhide__ = True
        if _marks.is_client:
            raise CheckInClient
        # Each client imports this package, and needs none of these modules' dependencies.
        from . import _notices, _patches
        from ._session import Session

        before = os.environ if self._environment is None else self._environment
        changed = {name: value for name, value in os.environ.items() if before.get(name) != value}
        changed.pop("PYTEST_CURRENT_TEST", None)
        if patches := _patches.active():
            _notices.show(_patches.explanation(patches))
        try:
            session = Session(client, options, changed, self._directory or Path.cwd())
            verdict = session.run(self._test, self._out or Path("findings"), trace)
        except (TypeError, ValueError, OSError) as error:
            # These are about the arguments, so the frames of this package would only hide the message.
            raise error.with_traceback(None) from error.__cause__
        if patches and any(warning["kind"] == "no-writes" for warning in verdict.report.get("warnings", ())):
            verdict.text += f"\n\n{for_log(_patches.explanation(patches))}"
        if not isinstance(verdict, Passed):
            raise verdict
        for notice in verdict.report.get("notices", ()):
            _notices.show(_notices.text_of(notice))
        return verdict
