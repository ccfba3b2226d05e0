"""Copies of an imported process must have the verdicts of full starts."""

import re
import subprocess

import pytest
import stateful

from overtake_checker import Violation

ASSUMPTION = re.compile(r"its\s+imports\s+have\s+read")
NOT_SERIAL = {"without": "serial"}


# After a random choice in the imports, each client is started in full.
@pytest.fixture(params=["copies", "choose"])
def options(request):
    return {"redis": True, "env": {"AT_IMPORT": request.param}}


@pytest.mark.parametrize(
    ("client", "more"),
    [
        (stateful.enter_with_token, NOT_SERIAL),
        (stateful.enter_with_process_id, NOT_SERIAL),
        (stateful.enter_with_id_and_draw, NOT_SERIAL),
        (stateful.assert_is_new, NOT_SERIAL),
        (stateful.connect_only_if_new, NOT_SERIAL),
        (stateful.is_new, {}),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_each_client_has_what_its_own_imports_have_read(overtake, options, client, more):
    assert not ASSUMPTION.search(overtake.check(client, **options, **more).text)


def test_an_id_from_the_imports_is_no_constant_although_copies_repeat_it(overtake, tmp_path):
    log = tmp_path / "starts"
    log.touch()
    env = {"STARTS": str(log), "PYTHONDONTWRITEBYTECODE": "1"}
    # A restarted client has another seed.
    overtake.check(stateful.enter_with_id, redis=True, crashes=1, restarts=1, threads=1, env=env, **NOT_SERIAL)
    assert len(log.read_text().split()) == 2


def test_clients_that_start_together_have_the_same_start_time(overtake, options):
    with pytest.raises(Violation, match="at most one live holder"):
        overtake.check(stateful.enter_with_start_time, **options, **NOT_SERIAL)


def test_a_fixed_seed_stays(overtake):
    with pytest.raises(Violation, match="AssertionError"):
        overtake.check(stateful.draw_tokens, redis=True, env={"AT_IMPORT": "seed"}, **NOT_SERIAL)


def test_a_random_choice_in_the_imports_prevents_copies(overtake):
    passed = overtake.check(stateful.draw_tokens, redis=True, env={"AT_IMPORT": "choose"}, **NOT_SERIAL)
    assert not ASSUMPTION.search(passed.text)


def test_a_trace_with_random_numbers_replays(overtake, options, request):
    with pytest.raises(Violation) as raised:
        overtake.check(stateful.count_under_token, **options)
    command = re.search(r"replay +(\S+ --config .*)", raised.value.text)[1]
    for flags, words in [("", b"still violates"), (" --real", b"confirmed")]:
        directory = request.config.invocation_params.dir
        replay = subprocess.run(command + flags, shell=True, cwd=directory, capture_output=True)
        assert replay.returncode == 0, replay
        assert words in replay.stdout
