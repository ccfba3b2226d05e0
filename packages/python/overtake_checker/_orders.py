"""The serial orders of calls that share a process."""

import itertools
from collections.abc import Iterator, Sequence

MOST = 120
"""Each order starts an interpreter."""


def serial_orders(kinds: Sequence[int], may_leave_out: bool, may_fail: bool) -> list[list[str]]:
    """Each order as the indices of its calls, without those that only swap calls of the same kind.

    An order may lack a call that skips or fails. A call that fails may also have had its effect, and then its index
    ends with "?": it runs, but its result does not count.
    """
    endings = ("", "?") if may_fail else ("",)

    def orders(rest: list[int]) -> Iterator[list[str]]:
        if may_leave_out or not rest:
            yield []
        for first in rest:
            if first == next(index for index in rest if kinds[index] == kinds[first]):
                for ending in endings:
                    for tail in orders([index for index in rest if index != first]):
                        yield [f"{first}{ending}", *tail]

    # Overtake itself leaves out a process in which every call has skipped or failed.
    found = list(itertools.islice(filter(None, orders(list(range(len(kinds))))), MOST + 1))
    if len(found) > MOST:
        raise ValueError(f"these {len(kinds)} calls have more than {MOST} serial orders; check fewer at a time")
    return found
