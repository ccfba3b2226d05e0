"""`seeded.py DATA setup N` creates N users. `seeded.py DATA bug` and `seeded.py DATA fix` count a visit of the first.

DATA is `keys` (one request each), `pipeline`, or `documents` (generated ids and a unique index).
"""

import os
import sys

data, role = sys.argv[1:3]
users = range(int(sys.argv[3])) if role == "setup" else ()

if data == "documents":
    import pymongo

    collection = pymongo.MongoClient(os.environ["MONGODB_URI"]).app.users
    first = {"mail": "0@localhost"}
    if users:
        collection.create_index("mail", unique=True)
        collection.insert_many({"mail": f"{user}@localhost", "visits": 0} for user in users)
    elif role == "bug":
        collection.update_one(first, {"$set": {"visits": collection.find_one(first)["visits"] + 1}})
    else:
        collection.update_one(first, {"$inc": {"visits": 1}})
else:
    import redis

    server = redis.Redis.from_url(os.environ["REDIS_URL"])
    if users and data == "pipeline":
        with server.pipeline(transaction=False) as pipeline:
            for user in users:
                pipeline.set(f"visits:{user}", 0)
            pipeline.execute()
    elif users:
        for user in users:
            server.set(f"visits:{user}", 0)
    elif role == "bug":
        server.set("visits:0", int(server.get("visits:0")) + 1)
    else:
        server.incr("visits:0")
