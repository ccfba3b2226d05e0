"""Keywords, and errors that come before any search."""

import datetime
import platform
import re
import subprocess
import threading

import pytest
import shop

from overtake_checker import NotCheckable, Options, _binary, _flags, call


def test_every_flag_of_run_is_a_keyword():
    text = subprocess.run([_binary.find(), "run", "--help"], capture_output=True, text=True, check=True).stdout
    flags = {flag.replace("-", "_") for flag in re.findall(r"^ {2,6}(?:-\w, )?--([a-z-]+)", text, re.MULTILINE)}
    assert {"redis", "verbose", "client_depth"} <= flags
    # `run` itself refuses `--config`.
    keywords = {_flags.RENAMED.get(flag, flag) for flag in flags - {"help", "config"}}
    # No command can suffer these faults, so the help omits them.
    hidden = {"redeliveries", "resyncs"}
    assert keywords | hidden == Options.__annotations__.keys() - {"args", "env"}


def test_keywords_become_keys_and_flags():
    options = {"key_expiries": 1, "without": "keys", "horizon": datetime.timedelta(minutes=1), "time": 2.5}
    options = _flags.validated(options | {"redis": 2, "verbose": True, "json": False, "setup": None})
    assert _flags.command_flags(options) == ["--time=2.5", "--verbose"]
    assert _flags.scenario_keys(options) == {
        "deny-warnings": True,
        "horizon": "60.000000",
        "key-expiries": 1,
        "redis": 2,
        "without": ["keys"],
    }


def generator():
    yield shop.count()


@pytest.mark.parametrize(
    ("client", "options", "error", "message"),
    [
        (shop.count, {"redis": False}, TypeError, "there is no server"),
        (shop.count, {"redis": "redis://localhost"}, TypeError, "takes no address"),
        (shop.count, {"key_expires": 1}, TypeError, "did you mean `key_expiries`"),
        (shop.count, {"check": shop.count}, TypeError, "did you mean `invariant`"),
        (shop.count, {"may_fail": "no"}, TypeError, "True or False"),
        (shop.count, {"clients": 0}, ValueError, "1 to 12 clients"),
        (shop.count, {"crashes": "many"}, ValueError, "`crashes=…` takes a number"),
        (shop.count, {"time": "soon"}, ValueError, "soon"),
        (shop.count, {"setup": "python setup.py"}, TypeError, "the setup must be a function"),
        (shop.withdraw, {}, TypeError, "missing a required argument: 'amount'"),
        (shop.withdraw, {"args": 80}, TypeError, r"write `args=\[80\]`"),
        ([shop.count, None], {}, TypeError, "client 2 must be a function"),
        ([shop.count], {"clients": 2}, TypeError, "each entry is one client"),
        (generator, {}, TypeError, "is a generator"),
        (call(shop.withdraw, threading.Lock()), {}, TypeError, "argument 1 of `withdraw` is a _thread.lock"),
        ([call(shop.withdraw, n) for n in range(6)], {"one_process": True}, ValueError, "serial orders"),
    ],
)
def test_bad_arguments(overtake, client, options, error, message):
    with pytest.raises(error, match=message):
        overtake.check(client, **{"redis": True} | options)


def test_a_coroutine_is_no_function(overtake):
    with pytest.raises(TypeError, match="pass `count_async` itself"):
        overtake.check(shop.count_async(), redis=True)


def test_an_invariant_cannot_read_the_memory_of_clients(overtake):
    payouts, total = [], 0

    def add():
        nonlocal total
        total += 1

    with pytest.raises(ValueError, match="the invariant reads `payouts`"):
        overtake.check(lambda: payouts.append(shop.count()), invariant=lambda: len(payouts) < 2, redis=True)
    with pytest.raises(ValueError, match="the invariant reads `total`"):
        overtake.check(add, invariant=lambda: total < 2, redis=True)


def test_a_missing_trace(overtake):
    with pytest.raises(FileNotFoundError, match="there is no trace"):
        overtake.guard("missing.trace", shop.count, redis=True)


def test_save_keeps_a_file_of_the_user(overtake, tmp_path):
    (tmp_path / "overtake.toml").write_text("mine")
    with pytest.raises(ValueError, match="refusing to overwrite"):
        overtake.check(shop.count, redis=True, save=tmp_path / "overtake.toml")
    assert (tmp_path / "overtake.toml").read_text() == "mine"


def test_another_platform_and_the_warning_about_its_patch(overtake, monkeypatch):
    monkeypatch.setattr(platform, "system", lambda: "Darwin")
    with pytest.warns(UserWarning, match="do not see the patch of `system`"):
        with pytest.raises(NotCheckable, match="needs Linux 5.11 or later on x86-64 with glibc, and this is Darwin"):
            overtake.check(shop.count, redis=True)
