"""Equal results have one text, and different ones never do."""

import array
import collections
import dataclasses
import datetime as dt
import enum
import io
import threading
import types
import typing
import uuid
from decimal import Decimal

import pytest

from overtake_checker import _results
from overtake_checker._results import result_text


class Plain:
    def __init__(self, value):
        self.value = value


class Terse(Plain):
    def __repr__(self):
        return "<Terse>"


class Slotted:
    __slots__ = ("__hidden", "unset")

    def __init__(self, value):
        self.__hidden = value


@dataclasses.dataclass
class Record(typing.Generic[typing.AnyStr]):
    value: object = dataclasses.field(repr=False)


class Colour(enum.Enum):
    RED = 1
    BLUE = 2


def subclass(base, contents, won):
    value = type("Reply", (base,), {})(contents)
    value.won = won
    return value


BASES = {dict: {}, list: [], tuple: (), set: (), str: "a", bytes: b"a", int: 1, float: 0.5, collections.UserDict: {}}


def cycle():
    value = []
    value.append(value)
    return value


NOON = dt.datetime(2030, 1, 1, 12, tzinfo=dt.timezone.utc)
# The values of each list are equal.
GROUPS = [
    [20, 20.0, Decimal("20.00"), Decimal("2E+1")],
    [0, -0.0, Decimal("-0.0")],
    [{0, 8}, {8, 0}, frozenset({0, 8})],
    [{"a": 1, "b": 2}, {"b": 2, "a": 1}, collections.defaultdict(int, a=1, b=2)],
    [NOON, NOON.astimezone(dt.timezone(dt.timedelta(hours=1)))],
    [cycle(), cycle()],
    *([kind(n), kind(n)] for kind in (Plain, Terse, Slotted, Record, ValueError, Colour) for n in (1, 2)),
    *([types.SimpleNamespace(n=n), types.SimpleNamespace(n=n)] for n in (1, 2)),
    *([array.array("i", [n])] for n in (1, 2)),
    *([uuid.UUID(int=n)] for n in (1, 2)),
    *([f"{'x' * 5000}{n}{'x' * 5000}"] for n in (1, 2)),
    *([value] for value in (None, "None", True, "True", 1, "1", b"1", 0.5, "", " ", "a", "a ", "'a'", "a\nb", "a b")),
    *([value] for value in ([], (), {}, set(), [1], (1,), [1, 2], [2, 1], ["a, b"], ["a", "b"], NOON.date())),
    *([subclass(*base, won), subclass(*base, won)] for base in BASES.items() for won in (True, False)),
    *([collections.namedtuple(name, "value")(1)] for name in ("Paid", "Refused")),
    ["overtake: mark skipped"],
    [r"overtake\x3a mark skipped"],
]


def test_texts_tell_exactly_the_different_values_apart():
    texts = [{result_text(value) for value in group} for group in GROUPS]
    assert [group for group in texts if len(group) != 1] == []
    assert len(set().union(*texts)) == len(GROUPS)


def test_a_text_is_one_line_without_an_address_or_a_directive():
    for text in (result_text(group[0]) for group in GROUPS):
        assert text.isprintable() and text == text.strip()
        assert "0x" not in text and "overtake:" not in text


def test_texts_are_readable():
    assert result_text("paid out 80") == "paid out 80"
    assert result_text({"id": Plain(3)}) == "{'id': Plain(value=3)}"
    assert result_text(subclass(dict, {"id": 3}, True)) == "Reply({'id': 3}, won=True)"


@pytest.mark.parametrize("value", [object(), Plain(threading.Lock()), map(str, []), [len, cycle], io.StringIO()])
def test_a_value_without_comparable_state_is_refused(value, monkeypatch):
    monkeypatch.setattr(_results, "refuse", pytest.fail)
    with pytest.raises(pytest.fail.Exception, match="cannot be compared"):
        result_text(value)
