"""Verdicts, from the real binary. Each check takes a second or two."""

import re
import subprocess

import pytest
import shop

from overtake_checker import Inconclusive, NotCheckable, Violation, call


def test_a_double_payout_is_found_and_the_printed_command_replays_it(overtake, request):
    with pytest.raises(Violation, match="paid") as raised:
        overtake.check(shop.withdraw, args=[80], setup=shop.open_account, redis=True)
    assert isinstance(raised.value, AssertionError)
    assert raised.value.traces[0].is_file()
    command = re.search(r"replay +(\S+ --config .*)", raised.value.text)[1]
    replay = subprocess.run(command, shell=True, cwd=request.config.invocation_params.dir, capture_output=True)
    assert replay.returncode == 0, replay
    assert b"still violates" in replay.stdout


def test_a_trace_fails_until_its_bug_is_fixed(overtake):
    with pytest.raises(Violation) as raised:
        overtake.check(shop.count, redis=True, name="another test")
    with pytest.raises(Violation):
        overtake.guard(raised.value.traces[0], shop.count, redis=True)
    assert overtake.guard(raised.value.traces[0], shop.count_atomically, redis=True).text


def test_a_client_may_skip_and_a_pass_leaves_no_files(overtake, tmp_path):
    passed = overtake.check(shop.count_unless_locked, redis=True)
    assert "at most one live holder" in passed.text.partition("not tested")[0]
    assert "within" in passed.text
    assert list((tmp_path / "findings").iterdir()) == []


def test_two_tasks_in_a_critical_section(overtake):
    with pytest.raises(Violation) as raised:
        overtake.check(shop.enter_without_a_lock, one_process=True, redis=True)
    assert raised.value.report["findings"][0]["property"] == "at most one live holder"


def test_tasks_of_one_process_race(overtake):
    with pytest.raises(Violation) as raised:
        overtake.check(shop.count_async, one_process=True, redis=True)
    assert raised.value.report["findings"][0]["property"] == "the final data is that of a serial order"


def test_atomic_calls_of_one_process_pass(overtake):
    passed = overtake.check([shop.count_async_atomically, shop.count_atomically], one_process=True, redis=True)
    assert passed.report["verdict"] == "proved"


def test_a_closure_is_an_invariant_for_clients_that_differ(overtake):
    total = 6

    def nothing_is_lost():
        assert int(shop.db.get("n")) == total

    with pytest.raises(Violation, match="assert 1 == 6"):
        overtake.check([shop.count, call(shop.db.incr, "n", 5)], invariant=nothing_is_lost, redis=True)


def test_an_exception_is_a_failure_with_the_users_frames_only(overtake):
    with pytest.raises(Violation, match="LookupError: came second") as raised:
        overtake.check(shop.fail_second, redis=True)
    assert re.search(r"failed: LookupError: came second\s+\(\S*shop.py:\d+", raised.value.text)
    assert "expected: holds" not in raised.value.text
    assert "overtake_checker/" not in raised.value.text


def test_advice_names_keywords_and_leaves_the_users_text_alone(overtake):
    def append():
        shop.db.set("flags", (shop.db.get("flags") or b"") + b"`--zxids`")

    with pytest.raises(Violation, match="`invariant=…`") as raised:
        overtake.check(append, redis=True)
    assert 'flags is "`--zxids`"' in raised.value.text


def test_a_success_is_not_matched_with_a_failure(overtake):
    with pytest.raises(Violation, match="both clients returned '<succeeded>'"):
        overtake.check(shop.sell_the_last, args=[shop.sold_out], may_fail=True, redis=True)


def test_an_exception_in_a_thread_pool_is_no_pass(overtake):
    with pytest.raises(Violation, match=r"LookupError:\s+came\s+second"):
        overtake.check(shop.fail_in_a_pool, redis=True)


def test_a_warning_is_an_error(overtake):
    with pytest.raises(Violation, match="sent the mail"):
        overtake.check(shop.print_once, redis=True)


def test_a_forgotten_await_is_no_pass_even_if_clients_may_fail(overtake):
    with pytest.raises(NotCheckable, match=r"shop.py:\d+: coroutine .* was never awaited"):
        overtake.check(shop.forget_await, redis=True, may_fail=True)


def test_a_failing_setup_is_no_violation(overtake):
    with pytest.raises(NotCheckable, match="(?s)the setup has failed.*TypeError"):
        overtake.check(shop.count, setup=call(shop.withdraw, 1), redis=True)


def test_a_search_without_time_is_inconclusive(overtake):
    with pytest.raises(Inconclusive):
        overtake.check(shop.count_atomically, redis=True, time="1ms")
