"""Ways to run a check: pytest's modes, xdist, and plain scripts."""

import re
import subprocess
import sys

import pytest

COUNTER = """
import os, redis
db = redis.Redis()
def count(step=1):
    db.set("n", int(db.get("n") or 0) + step)
"""


def test_parametrized_closures_under_xdist_keep_a_trace_each(pytester):
    pytester.makepyfile(
        test_counter=COUNTER
        + """
import pytest
@pytest.mark.parametrize("step", [3, 5], ids=["a b", "a-b"])
def test_count(overtake, step):
    overtake.check(lambda: count(step), redis=True)
def test_fixed(overtake):
    overtake.check(db.incr, args=["n"], redis=True)
"""
    )
    result = pytester.runpytest_subprocess("-n", "2", "-v")
    result.assert_outcomes(failed=2, passed=1)
    result.stdout.fnmatch_lines(["*overtake: test_counter.py::test_fixed*", "*within*"])
    traces = [trace.read_text() for trace in (pytester.path / "findings").glob("*/*.trace")]
    assert sorted(re.search(r"SET n (\d)", trace)[1] for trace in traces) == ["3", "5"]


def test_importlib_mode_and_a_replay_with_the_variables_of_the_test(pytester):
    pytester.makeini("[pytest]\novertake_out = build/traces")
    pytester.makepyfile(
        **{
            "my-tests/unit/test_counter": COUNTER
            + """
class TestCounter:
    def client(self):
        count(int(os.environ["STEP"]))
    def test_count(self, overtake, monkeypatch, tmp_path):
        monkeypatch.setenv("STEP", "7")
        monkeypatch.chdir(tmp_path)
        overtake.check(self.client, redis=True)
"""
        }
    )
    output = pytester.runpytest_subprocess("--import-mode=importlib").stdout.str()
    command = re.search(r"replay +(\S+ --config build/traces/.*)", output)[1]
    assert "SET n 7" in subprocess.run(command, shell=True, check=True, capture_output=True, text=True).stdout


@pytest.mark.parametrize("start", ["", "if __name__ == '__main__': "])
def test_a_plain_script(pytester, start):
    script = pytester.makepyfile(f"{COUNTER}\nfrom overtake_checker import check\n{start}check(count, redis=True)")
    result = pytester.run(sys.executable, script)
    result.stderr.fnmatch_lines(["overtake_checker.Violation: *"])
    assert list((pytester.path / "findings/count").glob("*.trace"))
