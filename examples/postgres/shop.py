"""Five races in SQL, each with its fix. Usage: shop.py setup, or shop.py PATTERN bug|fix [ISOLATION_LEVEL]

Each pattern is repeated after a serialization failure, as the stricter isolation levels require.
"""

import contextlib
import os
import sys
from collections.abc import Callable

import psycopg

SCHEMA = """
CREATE TABLE stock (item text PRIMARY KEY, amount int NOT NULL, version int NOT NULL DEFAULT 0);
CREATE TABLE show (name text PRIMARY KEY, seats int NOT NULL);
CREATE TABLE booking (id serial PRIMARY KEY, show text NOT NULL REFERENCES show);
CREATE TABLE job (id int PRIMARY KEY, done boolean NOT NULL DEFAULT false);
CREATE TABLE mail (job int NOT NULL);
INSERT INTO stock VALUES ('lamp', 10);
INSERT INTO show VALUES ('matinee', 1);
INSERT INTO job VALUES (1), (2);
"""


def lost_update(db: psycopg.Connection, is_fixed: bool) -> None:
    """A transaction alone does not keep two clients from reading the same amount. A row lock does."""
    with db.transaction():
        [(amount,)] = db.execute("SELECT amount FROM stock WHERE item = 'lamp'" + (" FOR UPDATE" if is_fixed else ""))
        db.execute("UPDATE stock SET amount = %s WHERE item = 'lamp'", [amount - 1])


def write_skew(db: psycopg.Connection, is_fixed: bool) -> None:
    """Both clients count the bookings, and insert different rows. The fix locks the row that they share."""
    with db.transaction():
        [(seats,)] = db.execute("SELECT seats FROM show WHERE name = 'matinee'" + (" FOR UPDATE" if is_fixed else ""))
        [(taken,)] = db.execute("SELECT count(*) FROM booking WHERE show = 'matinee'")
        if taken < seats:
            db.execute("INSERT INTO booking (show) VALUES ('matinee')")


def version_column(db: psycopg.Connection, is_fixed: bool) -> None:
    """Optimistic locking across two transactions. The bug checks the version, and does not raise it."""
    while True:
        with db.transaction():
            [(amount, version)] = db.execute("SELECT amount, version FROM stock WHERE item = 'lamp'")
        with db.transaction():
            update = "UPDATE stock SET amount = %s, version = %s WHERE item = 'lamp' AND version = %s"
            if db.execute(update, [amount - 1, version + 1 if is_fixed else version, version]).rowcount:
                return


def job_queue(db: psycopg.Connection, is_fixed: bool) -> None:
    """Two workers take the same job, unless each locks one that nobody else has."""
    with db.transaction():
        lock = " FOR UPDATE SKIP LOCKED" if is_fixed else ""
        for (job,) in db.execute("SELECT id FROM job WHERE NOT done ORDER BY id LIMIT 1" + lock).fetchall():
            db.execute("UPDATE job SET done = true WHERE id = %s", [job])
            db.execute("INSERT INTO mail VALUES (%s)", [job])


def redis_lock(db: psycopg.Connection, is_fixed: bool) -> None:
    """A lock inside the transaction is released before the commit, so the next holder reads the old amount."""
    import redis

    lock = redis.Redis.from_url(os.environ["REDIS_URL"]).lock("stock:lamp", timeout=30)
    with contextlib.ExitStack() as stack:
        if is_fixed:
            stack.enter_context(lock)
        stack.enter_context(db.transaction())
        if not is_fixed:
            stack.enter_context(lock)
        [(amount,)] = db.execute("SELECT amount FROM stock WHERE item = 'lamp'")
        db.execute("UPDATE stock SET amount = %s WHERE item = 'lamp'", [amount - 1])


PATTERNS: dict[str, Callable[[psycopg.Connection, bool], None]] = {
    pattern.__name__: pattern for pattern in [lost_update, write_skew, version_column, job_queue, redis_lock]
}


def main(pattern: str, variant: str = "", level: str = "READ_COMMITTED") -> None:
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as db:
        if pattern == "setup":
            db.execute(SCHEMA)
            return
        db.isolation_level = psycopg.IsolationLevel[level]
        while True:
            with contextlib.suppress(psycopg.errors.SerializationFailure):
                return PATTERNS[pattern](db, variant == "fix")


main(*sys.argv[1:])
