"""Effects, notices, and checks that write nothing."""

import threading
import warnings
from unittest import mock

import pytest
import shop

from overtake_checker import NotCheckable, Notice, Violation, call, effect


@pytest.mark.parametrize("one_process", [False, True])
def test_an_effect_happens_no_more_often_than_in_a_serial_order(overtake, one_process):
    with pytest.raises(Violation, match=r"'amount':\s+80"):
        overtake.check(shop.charge_once, args=[False], one_process=one_process, redis=True)


def test_a_pass_says_what_ran(overtake):
    passed = overtake.check(shop.charge_once, args=[True], redis=True)
    assert passed.report["tested"]["written"] == ["charged"]
    assert "'ok'" in passed.text.partition("results")[2]


def test_an_effect_counts_only_in_a_client(overtake, capfd):
    effect(threading.Lock())
    assert capfd.readouterr().out == ""
    with pytest.raises(NotCheckable, match="declared as an effect a function"):
        overtake.check(call(effect, shop.count), redis=True)
    overtake.check(shop.count_atomically, invariant=lambda: shop.db.ping() and effect(shop.count), redis=True)


@pytest.mark.filterwarnings("error")
def test_a_notice_is_shown_and_fails_only_if_it_is_denied(overtake):
    with warnings.catch_warnings(record=True) as shown:
        passed = overtake.check(shop.print_once_and_say_ok, redis=True)
    assert {(it.category, it.filename) for it in shown} == {(Notice, __file__)}
    assert "sent the mail" in str(shown[0].message)
    assert passed.traces[0].name in str(shown[0].message)
    with pytest.raises(Violation, match="sent the mail"):
        overtake.guard(passed.traces[0], shop.print_once_and_say_ok, deny_notices=True, redis=True)
    with pytest.raises(Violation, match="sent the mail"):
        overtake.check(shop.print_once_and_say_ok, deny_notices=True, redis=True)


def test_a_check_without_writes_fails_and_names_the_patches(overtake):
    with mock.patch("shop.is_open", lambda: True), pytest.warns(Notice), pytest.raises(Violation) as raised:
        overtake.check(shop.count_if_open, redis=True)
    assert all(text in raised.value.text for text in ("closed", "`read_only=True`", "`is_open` in shop"))
    overtake.check(shop.count_if_open, read_only=True, redis=True)
