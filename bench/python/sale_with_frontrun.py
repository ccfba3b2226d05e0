"""Checks sale.py with frontrun, in orders with at most two preemptions. Usage: sale_with_frontrun.py CLIENTS"""

import sys

import frontrun
import psycopg
from sale import amount, reset, sell


def main(clients: int) -> None:
    def is_right(_: object) -> bool:
        with psycopg.connect() as db:
            return amount(db) == 10 - clients

    result = frontrun.explore(
        setup=reset,
        workers=sell,
        count=clients,
        execution="process",
        reuse_workers=True,
        preemption_bound=2,
        invariant=is_right,
    )
    sys.exit(0 if result.property_holds else f"not proved: {result.explanation}")


if __name__ == "__main__":
    main(int(sys.argv[1]))
