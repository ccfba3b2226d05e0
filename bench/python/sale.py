"""Sells one item under a row lock, on the server in the PG variables. Usage: sale.py [setup]"""

import sys

import psycopg


def reset() -> None:
    with psycopg.connect() as db:
        db.execute("CREATE TABLE IF NOT EXISTS stock (item text PRIMARY KEY, amount int NOT NULL)")
        db.execute("DELETE FROM stock")
        db.execute("INSERT INTO stock VALUES ('lamp', 10)")


def amount(db: psycopg.Connection, lock: str = "") -> int:
    [(found,)] = db.execute("SELECT amount FROM stock WHERE item = 'lamp'" + lock)
    return int(found)


def sell(_: object = None) -> None:
    with psycopg.connect() as db:
        db.execute("UPDATE stock SET amount = %s WHERE item = 'lamp'", [amount(db, " FOR UPDATE") - 1])


if __name__ == "__main__":
    (reset if sys.argv[1:] == ["setup"] else sell)()
