import json
import os

import redis

client = redis.Redis.from_url(os.environ["REDIS_URL"])


def add_apple(pipe):
    cart = json.loads(pipe.get("cart") or "[]")
    pipe.multi()
    pipe.set("cart", json.dumps([*cart, "apple"]))


client.transaction(add_apple, "cart")
