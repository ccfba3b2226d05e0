"""Workers in the background, and the bound on preemptions."""

import pytest
import shop

from overtake_checker import Violation, call


def test_a_job_that_is_queued_first_can_miss_its_order(overtake):
    with pytest.raises(Violation, match="(?s)receipt.*missing"):
        overtake.check([call(shop.place_order, False)], background=shop.send_receipts, redis=True)
    passed = overtake.check([call(shop.place_order, True)], background=[shop.send_receipts], idle_time=3, redis=True)
    assert passed.report["bounds"] == "1 client, 1 background worker"
    assert "idle after 3 s" in passed.text


def test_a_pass_with_bounded_preemptions_says_so_first(overtake):
    passed = overtake.check(shop.count, preemptions=0, redis=True)
    assert "only with at most 0 preemptions" in passed.text.splitlines()[0]
    assert passed.report["coverage"]["preemptions"] == 0
    with pytest.raises(Violation):
        overtake.check(shop.count, preemptions=1, redis=True)
