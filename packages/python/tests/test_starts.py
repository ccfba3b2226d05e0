"""How often a check imports the application."""

import stateful


def test_clients_with_their_own_random_numbers_and_times_are_copies(overtake, tmp_path):
    log = tmp_path / "starts"
    log.touch()
    # A file that a client creates, even one with bytecode, costs further starts that test it for a lock.
    env = {"STARTS": str(log), "PYTHONDONTWRITEBYTECODE": "1"}
    passed = overtake.check(stateful.draw_tokens, redis=True, without="serial", threads=1, env=env)
    assert len(log.read_text().split()) == 2
    assert "its imports have read" in " ".join(passed.text.split())
