"""A double payout and its fix. `pytest test_account.py` fails the first test, and passes the second."""

import redis

db = redis.Redis()


def open_account():
    db.set("balance", 100)


def withdraw(amount):
    balance = int(db.get("balance"))
    if balance < amount:
        return "refused"
    db.set("balance", balance - amount)
    return "paid"


def test_one_payout(overtake):
    overtake.check(withdraw, args=[80], clients=2, setup=open_account, redis=True)


def withdraw_atomically(amount):
    def attempt(pipe):
        balance = int(pipe.get("balance"))
        if balance < amount:
            return "refused"
        pipe.multi()
        pipe.set("balance", balance - amount)
        return "paid"

    return db.transaction(attempt, "balance", value_from_callable=True)


def test_one_payout_fixed(overtake):
    overtake.check(withdraw_atomically, args=[80], clients=2, setup=open_account, redis=True)
