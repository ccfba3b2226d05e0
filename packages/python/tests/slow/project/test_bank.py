import pytest
from bank.models import Account
from bank.views import withdraw
from django.test import Client, override_settings

from overtake_checker import Violation, call

open_account = call(Account.objects.create, balance=100)


def test_bug(overtake):
    with pytest.raises(Violation, match=r"Account\(id=1,\s+balance=20\)"):
        overtake.check(withdraw, args=[80], setup=open_account, postgres=True)


@override_settings(LOCKS_ROWS=True)
def test_fix(overtake):
    passed = overtake.check(lambda: Client().post("/withdraw"), setup=open_account, postgres=True)
    assert "PostgreSQL" in passed.text


def test_bug_in_one_process(overtake):
    with pytest.raises(Violation, match=r"Response\(200,\s+b'{.paid.:\s+true}'\)"):
        overtake.check(lambda: Client().post("/withdraw"), setup=open_account, postgres=True, one_process=True)


@override_settings(LOCKS_ROWS=True)
def test_one_payout(overtake):
    overtake.check(withdraw, args=[80], setup=lambda: Account.objects.create(balance=100), postgres=True)
