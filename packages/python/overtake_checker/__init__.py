"""Runs functions as concurrent clients of a database, and explores the orders of their requests.

    def test_one_payout(overtake):
        overtake.check(withdraw, clients=2, setup=open_account, redis=True)

`overtake` is a pytest fixture. Without pytest, call `overtake_checker.check`.
"""

from ._calls import Call, call
from ._checker import Checker
from ._effects import effect
from ._marks import critical_section, skip
from ._notices import Notice
from ._options import Options
from ._verdicts import CheckError, Inconclusive, NotCheckable, Passed, Violation

__all__ = [
    "Call",
    "CheckError",
    "Checker",
    "Inconclusive",
    "NotCheckable",
    "Notice",
    "Options",
    "Passed",
    "Violation",
    "call",
    "check",
    "critical_section",
    "effect",
    "guard",
    "skip",
]

_checker = Checker()
check = _checker.check
guard = _checker.guard
