"""Sells one item by compare-and-set, on the server in the PG variables. Usage: sale.py [setup]

frontrun 0.7 gives no verdict if processes wait for a row lock.
"""

import sys

import psycopg


def reset() -> None:
    with psycopg.connect() as db:
        db.execute("CREATE TABLE IF NOT EXISTS stock (item text PRIMARY KEY, amount int NOT NULL)")
        db.execute("DELETE FROM stock")
        db.execute("INSERT INTO stock VALUES ('lamp', 10)")


def amount(db: psycopg.Connection) -> int:
    [(found,)] = db.execute("SELECT amount FROM stock WHERE item = 'lamp'")
    return int(found)


def sell(_: object = None) -> None:
    update = "UPDATE stock SET amount = %s WHERE item = 'lamp' AND amount = %s"
    with psycopg.connect(autocommit=True) as db:
        while not db.execute(update, [(old := amount(db)) - 1, old]).rowcount:
            pass


if __name__ == "__main__":
    (reset if sys.argv[1:] == ["setup"] else sell)()
