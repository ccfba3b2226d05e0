"""Clients for the tests. This module does not import pytest, so they start sooner."""

import asyncio
import logging
import os
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import redis
import redis.asyncio

import overtake_checker

db = redis.Redis.from_url(os.environ.get("REDIS_URL", "redis://localhost"))
async_db = redis.asyncio.Redis()


def open_account():
    db.set("balance", 100)


def withdraw(amount):
    balance = int(db.get("balance"))
    if balance < amount:
        return "refused"
    db.set("balance", balance - amount)
    return "paid"


def count():
    db.set("n", int(db.get("n") or 0) + 1)


def count_atomically():
    return db.incr("n")


async def count_async():
    await async_db.set("n", int(await async_db.get("n") or 0) + 1)


async def count_async_atomically():
    return await async_db.incr("n")


def count_unless_locked():
    if not db.set("lock", 1, nx=True):
        overtake_checker.skip()
    with overtake_checker.critical_section():
        count()
    db.delete("lock")


async def enter_without_a_lock():
    async with overtake_checker.critical_section():
        await async_db.get("n")


def fail_second():
    if db.incr("n") == 2:
        raise LookupError("came\nsecond")


def print_once():
    if not db.get("sent"):
        db.set("sent", 1)
        print("sent the mail")


async def forget_await():
    await async_db.get("n")
    async_db.incr("n")


def sell_the_last(give_up):
    if db.get("sold"):
        give_up()
    db.set("sold", 1)


def sold_out():
    raise LookupError("sold out")


def count_optimistically():
    with db.pipeline() as pipe:
        pipe.watch("n")
        count = int(pipe.get("n") or 0)
        pipe.multi()
        pipe.set("n", count + 1)
        pipe.execute()


def edit():
    if db.get("page") in (None, b"edited"):
        db.set("page", "edited")
    else:
        raise PermissionError("frozen")


def freeze():
    db.set("page", (db.get("page") or b"") + b" and frozen")


def fail_in_a_thread():
    threading.Thread(target=fail_second).start()


def fail_in_a_daemon():
    db.get("n")
    threading.Thread(target=fail_second, daemon=True).start()


def fail_in_a_pool():
    ThreadPoolExecutor().submit(fail_second)


def handle_a_failure_in_a_pool():
    ThreadPoolExecutor().submit(fail_second).exception()


TASKS = []


async def fail_in_a_task_with_a_log_elsewhere():
    logging.getLogger().addHandler(logging.NullHandler())
    TASKS.append(asyncio.create_task(asyncio.to_thread(fail_second)))


def connect_to(path):
    socket.socket(socket.AF_UNIX).connect(path)


def append_many():
    for number in range(50):
        db.rpush("list", number)


def charge_once(is_atomic):
    if db.setnx("charged", 1) if is_atomic else not db.get("charged") and db.set("charged", 1):
        overtake_checker.effect({"card": "visa", "amount": 80})
    return "ok"


def print_once_and_say_ok():
    print_once()
    return "ok"


def is_open():
    return False


def count_if_open():
    return "closed" if db.get("closed") or not is_open() else count()


def place_order(is_stored_first):
    steps = [lambda: db.lpush("jobs", "receipt"), lambda: db.set("order", "placed")]
    for step in reversed(steps) if is_stored_first else steps:
        step()


def send_receipts():
    while True:
        if db.brpop("jobs", 2):
            db.set("receipt", db.get("order") or "missing")
