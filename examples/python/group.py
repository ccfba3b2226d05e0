"""Adds an item to a group in memcached: one key that holds a list of other keys.

`group.py bug ITEM` reads the list and sets it, so it can drop an item that another client has just added.
`group.py fix ITEM` uses compare-and-set, and starts again after a conflict.
"""

import os
import sys

from pymemcache.client.base import Client

GROUP = "recent"


def with_item(members: bytes | None, item: str) -> bytes:
    return b",".join(sorted([*(members.split(b",") if members else []), item.encode()]))


def add_by_set(cache: Client, item: str) -> None:
    cache.set(GROUP, with_item(cache.get(GROUP), item))


def add_by_cas(cache: Client, item: str) -> None:
    while True:
        members, version = cache.gets(GROUP)
        updated = with_item(members, item)
        if cache.add(GROUP, updated) if members is None else cache.cas(GROUP, updated, version):
            return


variant, new_item = sys.argv[1:]
add = add_by_cas if variant == "fix" else add_by_set
add(Client(os.environ["MEMCACHED"], default_noreply=False), new_item)
