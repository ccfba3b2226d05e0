"""A check touches nothing of the user's, and leaves nothing behind."""

import contextlib
import functools
import os
import re
import select
import signal
import socket
import subprocess
import sys
import time
import warnings
from pathlib import Path
from unittest import mock

import psycopg
import pytest
import shop

from overtake_checker import NotCheckable, Notice, Violation, _binary, _escape, _private, call
from overtake_checker._packing import pack


class Lazy:
    """Loads its data when it is pickled, and hides any error."""

    def __init__(self, load):
        self.load = load

    def __getstate__(self):
        with contextlib.suppress(Exception):
            self.load()
        return {}


def test_pickling_opens_no_connection_even_from_c(tmp_path_factory):
    folder = tmp_path_factory.mktemp("s")
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(str(folder / ".s.PGSQL.5432"))
        server.listen()
        rows = Lazy(functools.partial(psycopg.connect, host=str(folder), port=5432, connect_timeout=2))
        with pytest.raises(TypeError, match="the variable `rows` .* would send a request to a real server"):
            pack([call(lambda: rows)])
        assert not select.select([server], [], [], 0)[0]


def test_pickling_uses_no_open_connection():
    client, server = socket.socketpair()
    with client, server:
        pack(Lazy(lambda: os.write(client.fileno(), b"query")))
        client.send(b"end")
        assert server.recv(100) == b"end"


def test_findings_hold_only_the_variables_that_are_given_and_still_replay(overtake, monkeypatch, tmp_path, request):
    monkeypatch.setenv("COUNTER", "not-for-upload")
    environment = os.environ

    def count():
        key = environment["COUNTER"].upper()
        shop.db.set(key, int(shop.db.get(key) or 0) + 1)

    with pytest.raises(Violation) as raised:
        overtake.check(count, env={"MODE": "given-on-purpose"}, redis=True)
    saved = b"".join(file.read_bytes() for file in tmp_path.rglob("*") if file.is_file())
    assert b"given-on-purpose" in saved
    assert b"not-for-upload" not in saved

    monkeypatch.delenv("COUNTER")
    command = re.search(r"replay +(\S+ --config .*)", raised.value.text)[1]
    directory = request.config.invocation_params.dir
    replay = functools.partial(subprocess.run, command, shell=True, cwd=directory, capture_output=True, text=True)
    assert "still violates" in replay().stdout
    private = Path(_private.path_for(raised.value.traces[0].parent))
    assert private.stat().st_mode & 0o077 == 0
    private.unlink()
    assert re.search(r"run\s+the\s+test\s+again", replay().stderr)


def test_only_the_commands_own_annotations_are_passed_on(tmp_path, capsys):
    script = r"printf '::error::a\342\200\250::error::b\nkey\342\200\251::warning::c\n' >&2"
    _, text = _binary.run(Path("/bin/sh"), ["-c", script], tmp_path)
    assert capsys.readouterr().err == "::error::a\u2028::error::b\n"
    assert text == "key\u2029::warning::c"


def test_a_refusal_cannot_start_a_workflow_command(overtake):
    def setup():
        raise LookupError from OSError("a\n::warning::b\u2028::error::c")

    with pytest.raises(NotCheckable) as raised:
        overtake.check(shop.count, setup=setup, redis=True)
    assert "a\n\\u003a:warning::b\\u2028::error::c" in raised.value.text
    assert _escape.for_log(" ::a ##[b]\r") == " \\u003a:a ##\\u005bb]\\u000d"


def test_a_refusal_in_the_setup_is_not_checkable(overtake, tmp_path_factory):
    path = str(tmp_path_factory.mktemp("s") / "socket")
    with socket.create_server(path, family=socket.AF_UNIX), pytest.raises(NotCheckable, match=r"Unix\s+socket"):
        overtake.check(shop.count, setup=call(shop.connect_to, path), redis=True)


def test_a_folder_that_cannot_be_created_names_the_option(overtake, tmp_path):
    (tmp_path / "file").touch()
    with pytest.raises(OSError, match="cannot keep its files in .*the keyword `out`"):
        overtake.check(shop.count, out=tmp_path / "file", redis=True)


@pytest.mark.filterwarnings("error")
def test_a_patch_is_named_while_it_is_active_and_fails_no_test(overtake):
    with warnings.catch_warnings(record=True) as shown:
        with mock.patch("shop.sold_out"), contextlib.suppress(TypeError):
            overtake.check(shop.count)
        with contextlib.suppress(TypeError):
            overtake.check(shop.count)
    assert [(it.category, it.filename) for it in shown] == [(Notice, __file__)]
    assert "do not see the patch of `sold_out` in shop;" in str(shown[0].message)


def descendants(pid):
    children = []
    with contextlib.suppress(OSError):
        children = [int(it) for file in Path(f"/proc/{pid}/task").glob("*/children") for it in file.read_text().split()]
    return [it for child in children for it in (child, *descendants(child))]


def name_of(pid):
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/comm").read_text().strip()


@pytest.mark.parametrize("flags", [[], ["-n", "1"]], ids=["pytest", "xdist"])
def test_the_checker_ends_when_its_runner_is_killed(pytester, flags):
    pytester.makepyfile(f"""
        import sys
        sys.path.append({str(Path(shop.__file__).parent)!r})
        import shop
        def test_for_hours(overtake):
            overtake.check(shop.append_many, clients=6, invariant=lambda: True, threads=1, redis=True)
    """)
    runner = subprocess.Popen([sys.executable, "-m", "pytest", *flags], stdout=subprocess.DEVNULL)
    name, checkers = _binary.find().name[:15], []
    while not checkers:
        assert runner.poll() is None
        time.sleep(0.05)
        checkers = [pid for pid in descendants(runner.pid) if name_of(pid) == name and descendants(pid)]
    checker = os.pidfd_open(checkers[0])
    runner.kill()
    runner.wait()
    has_ended = select.select([checker], [], [], 30)[0]
    if not has_ended:
        signal.pidfd_send_signal(checker, signal.SIGKILL)
    assert has_ended
