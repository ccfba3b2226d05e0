"""The serial orders of calls that share a process."""

import itertools
import re
from collections.abc import Iterator, Sequence

# Each order starts an interpreter.
_FEW, _MOST = 15, 120
_RANDOM_WORD = re.compile(r"(?=[\w+/-]*\d)[\w+/-]{8,}")


def plan(kinds: Sequence[int], may_leave_out: bool, may_fail: bool) -> tuple[list[int], list[list[str]]]:
    """The kinds by which to sort results, and the serial orders.

    Sorting saves the orders that only swap calls of one kind, but results that differ in nothing but random words have
    no stable order. So each call is a kind of its own while the orders are few.
    """
    for chosen, most in ((list(range(len(kinds))), _FEW), (list(kinds), _MOST)):
        orders = list(itertools.islice(serial_orders(chosen, may_leave_out, may_fail), most + 1))
        if len(orders) <= most:
            return chosen, orders
    raise ValueError(f"these {len(kinds)} calls have more than {_MOST} serial orders; check fewer at a time")


def sorted_by_kind(texts: Sequence[str], kinds: Sequence[int]) -> list[str]:
    """Sorts the results of each kind among its places, by what is not random in them."""
    pairs = sorted(zip(texts, kinds, strict=True), key=lambda pair: (_RANDOM_WORD.sub("", pair[0]), pair[0]))
    rest = {kind: [text for text, its in pairs if its == kind] for kind in kinds}
    return [rest[kind].pop(0) for kind in kinds]


def serial_orders(kinds: Sequence[int], may_leave_out: bool, may_fail: bool) -> Iterator[list[str]]:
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
    return filter(None, orders(list(range(len(kinds)))))
