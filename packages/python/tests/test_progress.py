"""Progress shows while a check runs, and is no part of its text."""

import os
import pty
import subprocess
import sys
from pathlib import Path

import pytest
import shop

from overtake_checker import _binary

# Stands in for a long check: it fails only after its line of progress has been read.
WAITING_COMMAND = r"""#!/bin/sh
printf '\036%s, 7 states\n' "$OVERTAKE_PROGRESS" >&2
read -r _ <"$SEEN"
echo "error: the end" >&2
exit 5
"""


def write_test(pytester, check):
    pytester.makepyfile(f"""
        import sys
        sys.path.append({str(Path(shop.__file__).parent)!r})
        import shop
        def test_long(overtake):
            overtake.check({check}, redis=True)
    """)


@pytest.mark.parametrize("flags", [[], ["-n", "1"]], ids=["pytest", "xdist"])
def test_progress_passes_the_capture_and_stays_out_of_the_error(pytester, flags):
    write_test(pytester, "shop.count")
    command, seen = pytester.path / "command", pytester.path / "seen"
    command.write_text(WAITING_COMMAND)
    command.chmod(0o755)
    os.mkfifo(seen)
    environment = os.environ | {"OVERTAKE_BINARY": str(command), "SEEN": str(seen)}
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen([sys.executable, "-m", "pytest", *flags], env=environment, **pipes) as runner:
        shown = [runner.stderr.readline(), runner.stderr.readline()]
        assert shown[1], runner.stdout.read()
        seen.write_text("\n")
        report = runner.stdout.read()
    assert shown == ["\n", "overtake: test_long: log, 7 states\n"]
    assert "ValueError: the end" in report
    assert "7 states" not in report


def test_a_terminal_gets_the_counts_behind_the_cursor(pytester):
    write_test(pytester, "shop.append_many, clients=6, invariant=lambda: True, threads=1")
    screen, terminal = pty.openpty()
    environment = os.environ | {"TERM": "xterm", "OVERTAKE_BINARY": str(_binary.find())}
    with subprocess.Popen(
        [sys.executable, "-m", "pytest"], env=environment, stdout=terminal, stderr=terminal
    ) as runner:
        os.close(terminal)
        try:
            shown = b""
            while b"\x1b8" not in shown:
                shown += os.read(screen, 4096)
        finally:
            runner.kill()
            os.close(screen)
    assert b" states, depth " in shown.partition(b"\x1b7")[2]
