"""Basic jobs of pymongo and limits against the server at MONGODB_URI."""

import os
import re
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

import limits
import pymongo

URI = os.environ["MONGODB_URI"]


class Jobs(unittest.TestCase):
    def setUp(self):
        self.client = pymongo.MongoClient(URI, socketTimeoutMS=60_000)
        self.db = self.client["jobs_" + uuid.uuid4().hex]
        self.items = self.db.items
        self.addCleanup(self.client.close)
        self.addCleanup(self.client.drop_database, self.db)

    def test_queries_and_cursors(self):
        self.items.insert_many({"_id": n, "name": f"Item {n}", "group": n % 3} for n in range(120))
        self.assertEqual([item["_id"] for item in self.items.find()], list(range(120)))
        self.assertEqual(self.items.count_documents({"name": re.compile(r"^item 1\d$", re.IGNORECASE)}), 10)
        self.assertEqual(self.items.count_documents({"name": {"$in": [re.compile(" 7$"), "Item 8"]}}), 2)
        self.assertEqual(sorted(self.items.distinct("group")), [0, 1, 2])
        self.assertEqual(self.items.delete_many({"group": 0}).deleted_count, 40)
        self.assertEqual(self.items.estimated_document_count(), 80)

    def test_collections_and_indexes(self):
        self.assertGreaterEqual(self.client.server_info()["versionArray"], [8])
        self.items.create_index("code", unique=True, sparse=True)
        self.assertEqual(list(self.items.index_information()), ["_id_", "code_1"])
        self.items.insert_many([{}, {}, {"code": "a"}])
        with self.assertRaises(pymongo.errors.DuplicateKeyError) as raised:
            self.items.insert_one({"code": "a"})
        self.assertEqual(raised.exception.details["keyValue"], {"code": "a"})
        self.assertEqual(self.db.list_collection_names(), ["items"])
        self.items.drop()
        self.assertEqual(self.db.list_collection_names(), [])

    def test_contended_transactions_and_compare_and_set(self):
        self.items.insert_one({"n": 0})

        def add(session):
            n = self.items.find_one(session=session)["n"]
            self.items.update_one({}, {"$set": {"n": n + 1}}, session=session)

        def job(_):
            with self.client.start_session() as session:
                session.with_transaction(add)
            while not self.items.update_one(self.items.find_one(), {"$inc": {"n": 1}}).modified_count:
                pass

        with ThreadPoolExecutor(3) as pool:
            list(pool.map(job, range(20)))
        self.assertEqual(self.items.find_one()["n"], 40)

    def test_unacknowledged_write(self):
        self.items.with_options(write_concern=pymongo.WriteConcern(w=0)).insert_one({"_id": 1})
        self.assertEqual(self.items.find_one(), {"_id": 1})

    def test_rate_limits(self):
        storage = limits.storage.storage_from_string(URI, database_name=self.db.name)
        limit = limits.parse("2/day")
        for name, strategy in limits.strategies.STRATEGIES.items():
            limiter = strategy(storage)
            self.assertEqual([limiter.hit(limit, name) for _ in range(3)], [True, True, False], name)
            self.assertEqual(limiter.get_window_stats(limit, name).remaining, 0, name)


if __name__ == "__main__":
    unittest.main()
