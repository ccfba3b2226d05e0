import os
import sys

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOKEEPER"])
client.start()
if sys.argv[1:]:
    client.create("/list")
else:
    items, _ = client.get("/list")  # sends getData /list
    client.set("/list", items + b"x")  # sends setData /list
client.stop()
