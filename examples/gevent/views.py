"""Counts a page view from a greenlet, after a delay.

`views.py bug` reads the count and writes it back, and loses the views that others count in between.
`views.py fix` lets Redis add one.
"""

from gevent import monkey

monkey.patch_all()

import os  # noqa: E402
import sys  # noqa: E402

import gevent  # noqa: E402
import redis  # noqa: E402


def count_view(client: redis.Redis) -> None:
    if sys.argv[1] == "fix":
        client.incr("views")
    else:
        client.set("views", int(client.get("views") or 0) + 1)


gevent.spawn_later(0.01, count_view, redis.Redis.from_url(os.environ["REDIS_URL"])).get()
