"""A request that stores an order in PostgreSQL, and a Celery task that sends its receipt.

The worker can run the task before the order is committed, and then finds no row.
"""

import os

import psycopg
from celery import Celery

app = Celery("orders", broker=os.environ.get("REDIS_URL", "redis://localhost"))


def create_tables() -> None:
    with psycopg.connect() as db:
        db.execute("CREATE TABLE orders (id serial PRIMARY KEY, has_receipt boolean NOT NULL DEFAULT false)")


@app.task
def send_receipt(order: int) -> None:
    with psycopg.connect() as db:
        db.execute("UPDATE orders SET has_receipt = true WHERE id = %s", [order])


def place_order() -> None:
    with psycopg.connect() as db:
        [(order,)] = db.execute("INSERT INTO orders DEFAULT VALUES RETURNING id")
        send_receipt.delay(order)


def place_order_fixed() -> None:
    """Queues the task after the commit, as Django's `transaction.on_commit` does."""
    with psycopg.connect() as db:
        [(order,)] = db.execute("INSERT INTO orders DEFAULT VALUES RETURNING id")
    send_receipt.delay(order)


def work() -> None:
    app.worker_main(["worker", "--pool=solo", "--without-gossip", "--without-mingle", "--without-heartbeat"])
