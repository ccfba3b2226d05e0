import json
import os

import redis

client = redis.Redis.from_url(os.environ["REDIS_URL"])

cart = json.loads(client.get("cart") or "[]")
client.set("cart", json.dumps([*cart, "apple"]))
