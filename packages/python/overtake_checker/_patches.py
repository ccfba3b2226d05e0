"""Finds the patches of the test's process, which clients do not see.

They are named and not applied: many suites patch their database client with a fake, which no check may use.
"""

import gc
import sys
import types
from collections.abc import Iterator
from typing import Any


def active() -> list[str]:
    """The attributes that `mock.patch` or `monkeypatch.setattr` has replaced."""
    patches = [(_owner(target), name) for target, name in (*_of_mock(), *_of_pytest())]
    # pytest patches its own classes.
    return sorted({f"`{name}` in {owner}" for owner, name in patches if not owner.startswith(("_pytest", "pytest"))})


def explanation(patches: list[str]) -> str:
    """What the user must know about these patches."""
    listed = ", ".join(patches)
    return f"Overtake's clients do not see the patch of {listed}; apply a patch inside the client's function"


def _of_mock() -> Iterator[tuple[object, str]]:
    for patch in (*_instances("unittest.mock", "_patch"), *_instances("mock.mock", "_patch")):
        # A patch has this attribute from its start to its end.
        if hasattr(patch, "temp_original"):
            yield patch.target, patch.attribute


def _of_pytest() -> Iterator[tuple[object, str]]:
    for patcher in _instances("_pytest.monkeypatch", "MonkeyPatch"):
        yield from ((target, name) for target, name, _ in getattr(patcher, "_setattr", []))


def _instances(module: str, name: str) -> list[Any]:
    """Neither library has a list of all its patches."""
    kind = getattr(sys.modules.get(module), name, None)
    return [it for it in gc.get_referrers(kind) if type(it) is kind] if kind else []


def _owner(target: Any) -> str:
    # `isinstance` and `repr` would evaluate a lazy object.
    if issubclass(type(target), types.ModuleType):
        return str(target.__name__)
    kind = target if issubclass(type(target), type) else type(target)
    return f"{kind.__module__}.{kind.__qualname__}"
