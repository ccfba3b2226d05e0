"""python-redis-lock, as its README uses it. The arguments are the seconds of work, and optionally `renewed`."""

import sys
import time

import redis_lock
from redis import StrictRedis

options = {"expire": 3, "auto_renewal": True} if sys.argv[2:] == ["renewed"] else {}
with redis_lock.Lock(StrictRedis(), "name-of-the-lock", **options):
    print("overtake: mark holds")
    time.sleep(int(sys.argv[1]))
    print("overtake: unmark holds")
