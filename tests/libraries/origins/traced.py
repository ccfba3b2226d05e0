"""Notices the hooks, so that the extra replay differs."""

import os
import sys

import redis

client = redis.Redis.from_url(os.environ["REDIS_URL"])
if sys.gettrace():
    client.delete("count")
client.set("count", int(client.get("count") or 0) + 1)
