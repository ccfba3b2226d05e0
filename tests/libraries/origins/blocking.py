import os

import redis

client = redis.Redis.from_url(os.environ["REDIS_URL"])


def read():
    return int(client.get("count") or 0)  # sends GET count


client.set("count", read() + 1)  # sends SET count
