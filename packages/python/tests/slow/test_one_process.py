"""Calls that share a process."""

import asyncio
import uuid

import pytest
import shop

from overtake_checker import NotCheckable, Violation, skip


def test_threads_race(overtake):
    with pytest.raises(Violation, match="paid, paid"):
        overtake.check(shop.withdraw, args=[80], setup=shop.open_account, one_process=True, redis=True)


def test_a_lock_in_memory_is_shared(overtake):
    lock = asyncio.Lock()

    async def count():
        async with lock:
            await shop.count_async()

    assert overtake.check(lambda: count(), one_process=True, redis=True).report["verdict"] == "proved"


def test_a_call_may_skip(overtake):
    assert overtake.check(shop.count_unless_locked, one_process=True, redis=True).report["verdict"] == "proved"


def test_a_call_that_skips_hides_no_lost_update(overtake):
    def look():
        shop.db.get("n")
        skip()

    with pytest.raises(Violation, match="serial order"):
        overtake.check([shop.count, shop.count, look], one_process=True, redis=True)


def test_a_call_fails_unless_it_may(overtake):
    def exclusive():
        if not shop.db.set("lock", 1, nx=True):
            raise BlockingIOError("busy")
        shop.db.delete("lock")

    with pytest.raises(Violation, match="BlockingIOError: busy"):
        overtake.check(exclusive, one_process=True, redis=True)
    assert overtake.check(exclusive, one_process=True, redis=True, may_fail=True).report["verdict"] == "proved"


def test_a_generator_is_no_pass(overtake):
    with pytest.raises(NotCheckable, match="has returned a generator"):
        overtake.check(lambda: (shop.count() for _ in range(2)), one_process=True, redis=True, may_fail=True)


@pytest.mark.parametrize("one_process", [False, True])
def test_a_task_that_nobody_awaits_is_checked(overtake, one_process):
    async def handler():
        asyncio.create_task(shop.count_async())

    with pytest.raises(Violation, match="serial order"):
        overtake.check(handler, one_process=one_process, redis=True)


@pytest.mark.parametrize("clients", [2, 3])
def test_random_words_in_results_do_not_decide_their_order(overtake, clients):
    async def ticket():
        number = await shop.async_db.incr("n")
        return uuid.uuid4().hex, number

    passed = overtake.check(ticket, clients=clients, one_process=True, redis=True)
    assert passed.report["verdict"] == "proved"
