"""What reaches a client's process."""

import functools
import pickle
import threading

import pytest
import shop

from overtake_checker._calls import as_call, call, kinds
from overtake_checker._folder import claimed, slug
from overtake_checker._one_process import sorted_by_kind
from overtake_checker._packing import pack

LOCK = threading.Lock()


def copied(value):
    return pickle.loads(pack(value))


def test_a_nested_function_has_the_globals_of_its_module_and_a_copy_of_its_closure():
    items = [1]

    def nested(extra=2, *, last=3):
        return LOCK, [*items, extra, last]

    copy = copied(nested)
    items.clear()
    assert copy() == (LOCK, [1, 2, 3])


def test_closures_keep_recursion_and_shared_variables():
    total = 0

    def add(n):
        nonlocal total
        total += n
        return n and add(n - 1)

    add_copy, read_copy = copied([add, lambda: total])
    add_copy(3)
    assert (read_copy(), total) == (6, 0)


def test_a_module_level_connection_travels_by_name():
    connection = shop.db
    assert copied(lambda: connection)() is shop.db
    assert copied(shop.db.get).__self__ is shop.db


def test_the_fixture_travels(overtake):
    assert copied(lambda: overtake.skip)() is overtake.skip


def test_a_connection_of_the_test_is_refused_by_name():
    connection = type(shop.db)()
    with pytest.raises(TypeError, match="the variable `connection` of `<lambda>` is a redis.client.Redis"):
        pack([call(lambda: connection.get("n"))])


def test_partials_and_calls_are_flattened():
    flat = as_call(call(functools.partial(max, 1, key=abs), -5), "client", [3])
    assert (flat.name, flat.args, flat()) == ("max", (1, -5, 3), -5)


def test_only_calls_with_the_same_arguments_are_interchangeable():
    calls = [call(max, 1), call(max, 2), call(max, 1), call(max, True), call(min, 1), call(max, []), call(max, [])]
    assert kinds(calls) == [0, 1, 0, 3, 4, 5, 6]


def test_results_of_one_kind_are_sorted_without_their_random_words():
    texts = ["('0a1b2c3d4e', 2)", "other", "('f9e8d7c6b5', 1)"]
    assert sorted_by_kind(texts, [0, 1, 0]) == texts[::-1]


def test_folders_do_not_collide(tmp_path):
    names = ["t.py::test[a b]", "t.py::test[a-b]", "t.py::test[../é]", "t.py::test[" + "x" * 999 + "]", "..", "é"]
    assert len({slug(name) for name in names}) == len(names)
    assert all(len(slug(name)) < 120 and "/" not in slug(name) and slug(name).strip(".") for name in names)
    with claimed(tmp_path, "tests/t.py::test") as first, claimed(tmp_path, "tests/t.py::test") as second:
        assert (first.name, second.name) == ("tests-t-test", "tests-t-test.2")
