"""Django's mails are effects. Each case is a script, because Django's settings last as long as their process."""

import sys

import pytest

SCRIPT = """
import sys
import redis
from django.conf import settings
from django.core.mail import send_mail
from django.utils.crypto import get_random_string
from overtake_checker import check

def mail(to):
    send_mail("Welcome", f"Hello,\\nyour code is {get_random_string(32)}", "shop@example.com", [to])

def welcome(is_atomic):
    db = redis.Redis()
    if db.setnx("welcomed", 1) if is_atomic else not db.get("welcomed") and db.set("welcomed", 1):
        mail("ann@example.com")
    return "ok"

def setup():
    redis.Redis().ping()
    mail("admin@example.com")

settings.configure()
check(welcome, args=[sys.argv[1] == "atomic"], setup=setup, redis=True)
"""


@pytest.mark.parametrize("kind", ["racy", "atomic"])
def test_a_mail_is_sent_once(pytester, kind):
    result = pytester.run(sys.executable, pytester.makepyfile(SCRIPT), kind)
    errors = " ".join(result.stderr.str().split())
    assert result.ret == (kind == "racy"), errors
    assert ("Mail(body=" in errors and "ann@example.com" in errors) == (kind == "racy")
    assert "admin@example.com" not in errors
