"""Clients that return None, give up, or leave work behind."""

import pytest
import shop

from overtake_checker import Violation, skip


def test_a_success_is_not_matched_with_a_skip_even_in_a_guard(overtake):
    with pytest.raises(Violation, match="both clients returned '<succeeded>'") as raised:
        overtake.check(shop.sell_the_last, args=[skip], redis=True, name="another test")
    with pytest.raises(Violation):
        overtake.guard(raised.value.traces[0], shop.sell_the_last, args=[skip], redis=True)


def test_a_success_is_not_matched_with_a_failure_that_only_one_order_has(overtake):
    with pytest.raises(Violation, match="serial order"):
        overtake.check([shop.edit, shop.freeze], may_fail=True, redis=True)


def test_an_optimistic_client_may_fail(overtake):
    assert overtake.check(shop.count_optimistically, may_fail=True, redis=True).report["verdict"] == "proved"


def test_may_fail_changes_neither_a_lost_update_nor_a_warning(overtake):
    with pytest.raises(Violation, match="no serial order leaves this data"):
        overtake.check(shop.count, may_fail=True, redis=True)
    passed = overtake.check(shop.print_once, may_fail=True, deny_warnings=False, redis=True)
    assert passed.report["warnings"][0]["kind"] == "output"


def test_the_headline_says_how_the_calls_of_one_process_have_ended(overtake):
    with pytest.raises(Violation, match="(?s)the calls returned '<succeeded>, <succeeded>'.*<skipped>"):
        overtake.check(shop.sell_the_last, args=[skip], one_process=True, redis=True)


@pytest.mark.parametrize(
    ("client", "one_process"),
    [
        (shop.fail_in_a_thread, False),
        (shop.fail_in_a_daemon, False),
        (shop.fail_in_a_daemon, True),
        (shop.fail_in_a_task_with_a_log_elsewhere, False),
    ],
)
def test_an_exception_in_the_background_is_no_pass(overtake, client, one_process):
    with pytest.raises(Violation, match="(?s)uncaught exception.*LookupError"):
        overtake.check(client, one_process=one_process, redis=True)


def test_an_exception_that_is_read_from_its_future_is_handled(overtake):
    assert overtake.check(shop.handle_a_failure_in_a_pool, redis=True).report["verdict"] == "proved"
