"""Clients whose module draws random numbers and reads the time while it is imported."""

import os
import random
import secrets
import time
import uuid

import redis

import overtake_checker

if "STARTS" in os.environ:
    with open(os.environ["STARTS"], "a") as log:
        log.write("start\n")
if os.environ.get("AT_IMPORT") == "seed":
    random.seed(1)
if os.environ.get("AT_IMPORT") == "choose":
    secrets.randbelow(2)

db = redis.Redis()
generator = random.Random()
TOKEN = secrets.token_hex()
WORKER_ID = str(uuid.uuid4())
STARTED = time.time()


def draw_tokens():
    """Fails if another client has drawn one of the same."""
    tokens = [secrets.token_hex(), f"{random.getrandbits(128):x}", f"{generator.getrandbits(128):x}"]
    assert db.sadd("tokens", *tokens) == len(tokens)
    db.set("time", time.time())


def count_under_token():
    db.set(f"token:{random.getrandbits(128):x}", time.time())
    db.set("n", int(db.get("n") or 0) + 1)


def enter_as(owner):
    if not db.set("lock", owner, nx=True) and db.get("lock") != owner.encode():
        overtake_checker.skip()
    with overtake_checker.critical_section():
        db.incr("entries")


def enter_with_token():
    enter_as(TOKEN)


def enter_with_process_id():
    enter_as(f"process {os.getpid()}")


def enter_with_id():
    enter_as(WORKER_ID)


def enter_with_id_and_draw():
    db.sadd("tokens", secrets.token_hex())
    enter_as(WORKER_ID)


def enter_with_start_time():
    enter_as(f"started at {STARTED}")


def is_new():
    """Always true, but a late client or the second of a serial order would differ if it kept an earlier `STARTED`."""
    age = time.time() - STARTED
    db.rpush("times", time.time())
    time.sleep(1)
    db.incr("ends")
    return age < 0.5


def assert_is_new():
    assert is_new()


def connect_only_if_new():
    """A client that ends before it connects is not checkable."""
    assert abs(time.time() - STARTED) < 0.5
    db.rpush("times", time.time())
