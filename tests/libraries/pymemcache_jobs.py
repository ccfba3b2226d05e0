"""pymemcache's basic jobs against the memcached at MEMCACHED_ADDRESS, which they flush."""

import os
import unittest

from pymemcache import serde
from pymemcache.client.base import Client
from pymemcache.exceptions import MemcacheServerError


class Jobs(unittest.TestCase):
    def setUp(self):
        self.cache = Client(os.environ["MEMCACHED_ADDRESS"], serde=serde.pickle_serde, default_noreply=False)
        self.addCleanup(self.cache.close)
        self.cache.flush_all()

    def test_values_keep_their_types(self):
        values = {"int": 7, "text": "Grüße", "bytes": bytes(range(256)), "pickle": {"a": [1.5, None]}}
        self.assertEqual(self.cache.set_many(values), [])
        self.assertEqual(self.cache.get_many(values), values)

    def test_flags_survive_incr_and_append(self):
        self.cache.set("count", 1)
        self.assertEqual(self.cache.incr("count", 2), 3)
        self.cache.append("count", b"0")
        self.assertEqual(self.cache.get("count"), 30)

    def test_add_and_cas_have_one_winner(self):
        self.assertEqual([self.cache.add("lock", name, expire=600) for name in "ab"], [True, False])
        _, version = self.cache.gets("lock")
        self.assertEqual([self.cache.cas("lock", name, version) for name in "cd"], [True, False])
        self.assertEqual(self.cache.get("lock"), "c")

    def test_one_client_recomputes_a_missing_item(self):
        self.assertEqual([self.cache.raw_command("mg report N600") for _ in range(2)], [b"HD W", b"HD Z"])

    def test_stats_count_hits(self):
        before = self.cache.stats()[b"get_hits"]
        self.cache.set("a", 1)
        self.cache.get("a")
        self.assertEqual(self.cache.stats()[b"get_hits"], before + 1)

    def test_an_oversized_item_is_refused(self):
        large = bytes(range(250)) * 4000
        self.cache.set("large", large)
        self.assertEqual(self.cache.get("large"), large)
        with self.assertRaisesRegex(MemcacheServerError, "too large"):
            self.cache.set("large", bytes(1_100_000))
        self.assertIsNone(self.cache.get("large"))


if __name__ == "__main__":
    unittest.main()
