"""The examples of docs/packages.md and docs/python.md."""

import os
import shutil

import psycopg
import pytest
import redis

import overtake_checker
from overtake_checker import Violation, call

db = redis.Redis()


def sql(statement, *parameters):
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as connection:
        cursor = connection.execute(statement, parameters)
        return cursor.fetchone() if cursor.description else None


def open_accounts():
    sql("create table account (name text primary key, balance int)")
    sql("insert into account values ('ann', 100), ('bob', 0), ('eve', 0)")


def balance(name):
    return sql("select balance from account where name = %s", name)[0]


def transfer(source, target, amount):
    debit = "update account set balance = balance - %s where name = %s and balance >= %s returning 1"
    credit = "update account set balance = balance + %s where name = %s and exists (select from debit)"
    sql(f"with debit as ({debit}) {credit}", amount, source, amount, amount, target)


def test_transfer(overtake):
    overtake.check(
        [call(transfer, "ann", "bob", 80), call(transfer, "ann", "eve", 80)],
        setup=open_accounts,
        invariant=lambda: balance("ann") >= 0,
        postgres=True,
        connection_losses=1,
        may_fail=True,
    )


def send_report():
    db.incr("reports")


def run_job():
    if not db.set("lock", "taken", nx=True, ex=30):
        overtake_checker.skip()
    with overtake_checker.critical_section():
        send_report()
    db.delete("lock")


def test_one_job_at_a_time(overtake):
    assert "at most one live holder" in overtake.check(run_job, redis=True).text


def redeem_voucher(code):
    return "redeemed" if db.sadd("redeemed", code) else "used"


def test_two_requests(overtake):
    overtake.check(redeem_voucher, args=["SPRING"], one_process=True, redis=True)


def open_account():
    db.set("balance", 100)


def withdraw(amount):
    if db.decrby("balance", amount) >= 0:
        return "paid"
    db.incrby("balance", amount)
    return "refused"


def racy_withdraw(amount):
    if int(db.get("balance")) < amount:
        return "refused"
    db.decrby("balance", amount)
    return "paid"


@pytest.fixture
def stored_trace(overtake, tmp_path, monkeypatch):
    with pytest.raises(Violation) as found:
        overtake.check(racy_withdraw, args=[80], setup=open_account, redis=True)
    (tmp_path / "tests/traces").mkdir(parents=True)
    shutil.copy(found.value.traces[0], tmp_path / "tests/traces/payout.trace")
    monkeypatch.chdir(tmp_path)


@pytest.mark.usefixtures("stored_trace")
def test_the_double_payout_stays_fixed(overtake):
    overtake.guard("tests/traces/payout.trace", withdraw, args=[80], setup=open_account, redis=True)
