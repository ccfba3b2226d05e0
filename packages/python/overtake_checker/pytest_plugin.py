"""The fixture `overtake`. pytest loads this module through the package's entry point."""

import contextlib
import os
from collections.abc import Mapping
from pathlib import Path

import pytest

from ._checker import Checker, Clients
from ._options import Options
from ._progress import past_capture
from ._verdicts import Passed

_SECTION = "overtake"
_ENVIRONMENT = pytest.StashKey[Mapping[str, str]]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("overtake_out", "folder for Overtake's traces, relative to the rootdir", default="findings")


def pytest_configure(config: pytest.Config) -> None:
    # pytest captures no output during this hook.
    stack = contextlib.ExitStack()
    with contextlib.suppress(OSError):
        stack.enter_context(past_capture())
    config.add_cleanup(stack.close)


def pytest_collection_finish(session: pytest.Session) -> None:
    session.config.stash[_ENVIRONMENT] = dict(os.environ)


class _Fixture(Checker):
    def __init__(self, request: pytest.FixtureRequest) -> None:
        config = request.config
        super().__init__(
            test=request.node.nodeid,
            directory=config.invocation_params.dir,
            out=config.rootpath / config.getini("overtake_out"),
            environment=config.stash.get(_ENVIRONMENT, None),
        )
        self._request = request

    def __repr__(self) -> str:
        return "<the fixture overtake>"

    def _run(self, client: Clients, options: Options, trace: Path | None) -> Passed:
        __tracebackhide__ = True
        verdict = super()._run(client, options, trace)
        self._request.node.add_report_section("call", _SECTION, verdict.text + "\n")
        return verdict


@pytest.fixture
def overtake(request: pytest.FixtureRequest) -> Checker:
    """Checks functions for race conditions: `overtake.check(withdraw, clients=2, redis=True)`."""
    return _Fixture(request)


def pytest_terminal_summary(terminalreporter: "pytest.TerminalReporter", config: pytest.Config) -> None:
    """Shows the bounds of each pass under `-v`. With `-rP`, pytest does so itself."""
    if config.getoption("verbose") > 0 and not terminalreporter.hasopt("P"):
        for report in terminalreporter.stats.get("passed", []):
            for _, text in report.get_sections(f"Captured {_SECTION}"):
                terminalreporter.write_sep("-", f"overtake: {report.nodeid}")
                terminalreporter.write(text)
