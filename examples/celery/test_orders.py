import psycopg
import pytest
from orders import create_tables, place_order, place_order_fixed, work

from overtake_checker import Violation


def every_order_has_a_receipt():
    with psycopg.connect() as db:
        assert db.execute("SELECT has_receipt FROM orders").fetchall() == [(True,)]


def check(overtake, request):
    overtake.check(
        [request], background=work, setup=create_tables, invariant=every_order_has_a_receipt, postgres=True, redis=True
    )


def test_the_task_runs_before_the_commit(overtake):
    with pytest.raises(Violation, match="UPDATE 0"):
        check(overtake, place_order)


def test_the_task_is_queued_after_the_commit(overtake):
    check(overtake, place_order_fixed)
