"""The fixture `overtake`. pytest loads this module through the package's entry point."""

import os
from collections.abc import Mapping

import pytest

from ._checker import Checker
from ._verdicts import Passed

_SECTION = "overtake"
_ENVIRONMENT = pytest.StashKey[Mapping[str, str]]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("overtake_out", "folder for Overtake's traces, relative to the rootdir", default="findings")


def pytest_collection_finish(session: pytest.Session) -> None:
    session.config.stash[_ENVIRONMENT] = dict(os.environ)


@pytest.fixture
def overtake(request: pytest.FixtureRequest) -> Checker:
    """Checks functions for race conditions: `overtake.check(withdraw, clients=2, redis=True)`."""
    config = request.config

    def report(verdict: Passed) -> None:
        request.node.add_report_section("call", _SECTION, verdict.text + "\n")

    return Checker(
        test=request.node.nodeid,
        directory=config.invocation_params.dir,
        out=config.rootpath / config.getini("overtake_out"),
        environment=config.stash.get(_ENVIRONMENT, None),
        on_pass=report,
    )


def pytest_terminal_summary(terminalreporter: "pytest.TerminalReporter", config: pytest.Config) -> None:
    """Shows the bounds of each pass under `-v`. With `-rP`, pytest does so itself."""
    if config.getoption("verbose") > 0 and not terminalreporter.hasopt("P"):
        for report in terminalreporter.stats.get("passed", []):
            for _, text in report.get_sections(f"Captured {_SECTION}"):
                terminalreporter.write_sep("-", f"overtake: {report.nodeid}")
                terminalreporter.write(text)
