"""MongoDB, and a real Redis that no client may reach. These tests need `redis-server`."""

import os
import socket
import subprocess
import time

import pytest
import redis
import shop

from overtake_checker import NotCheckable, Violation


def accounts():
    import pymongo

    return pymongo.MongoClient(os.environ["MONGODB_URI"]).bank.accounts


def open_account():
    accounts().insert_one({"_id": "ann", "balance": 100})


def test_a_double_payout_on_mongodb(overtake):
    def withdraw():
        collection = accounts()
        if collection.find_one("ann")["balance"] >= 80:
            collection.update_one({"_id": "ann"}, {"$inc": {"balance": -80}})

    def is_covered():
        return accounts().find_one("ann")["balance"] >= 0

    with pytest.raises(Violation, match="the invariant returned False"):
        overtake.check(withdraw, setup=open_account, invariant=is_covered, mongodb=True)


def test_its_fix_returns_a_document(overtake):
    def withdraw():
        return accounts().find_one_and_update({"balance": {"$gte": 80}}, {"$inc": {"balance": -80}})

    assert overtake.check(withdraw, setup=open_account, mongodb=True).report["verdict"] == "proved"


@pytest.fixture
def real(tmp_path, monkeypatch):
    """An open connection to a server of this test, whose address is in `REDIS_URL`."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    options = ["--bind", "127.0.0.1", "--port", str(port), "--unixsocket", "redis.sock", "--save", ""]
    with subprocess.Popen(["redis-server", *options], cwd=tmp_path, stdout=subprocess.DEVNULL) as server:
        try:
            while not (tmp_path / "redis.sock").exists():
                assert server.poll() is None
                time.sleep(0.01)
            monkeypatch.setenv("REDIS_URL", f"redis://127.0.0.1:{port}")
            connection = redis.Redis(port=port, host="127.0.0.1")
            connections = connection.info()["total_connections_received"]
            yield connection
            assert connection.info()["total_connections_received"] == connections
            assert connection.keys() == []
        finally:
            server.kill()


def test_a_module_reads_the_address_again(overtake, real):
    assert overtake.check(shop.count_atomically, redis=True).report["verdict"] == "proved"


def test_an_address_from_before_the_check_is_refused(overtake, real, tmp_path):
    for url in (os.environ["REDIS_URL"], f"unix://{tmp_path}/redis.sock"):
        with pytest.raises(NotCheckable):
            overtake.check(lambda url: redis.Redis.from_url(url).incr("n"), args=[url], redis=True)
    with pytest.raises(NotCheckable):
        overtake.check(shop.count_atomically, env={"REDIS_URL": os.environ["REDIS_URL"]}, redis=True)


def test_a_connection_from_before_the_check_is_refused(overtake, real):
    with pytest.raises(TypeError, match="the variable `real`"):
        overtake.check(lambda: real.incr("n"), redis=True)
