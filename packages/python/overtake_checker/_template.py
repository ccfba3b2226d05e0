"""Lets Overtake copy a process after its imports, instead of starting one for each seed and start time.

A copy gets its own random bytes from the kernel, and its own wall clock. This module seeds the generators of `random`
again. Overtake compares the copies of two processes, and starts each client in full if anything else matters.
"""

import contextlib
import os
import random
from collections.abc import Callable, Iterator
from typing import Any

# `IMPORTS_DESCRIPTOR` of the preloaded library.
_DESCRIPTOR = 0x4F5A_0001
# A number with at least so many random bits, such as the first counter of an `ObjectId`, is an id and not a choice.
_MIN_ID_BITS = 20


@contextlib.contextmanager
def importing() -> Iterator[None]:
    """Surrounds the imports."""
    generators = _Generators()
    with generators.watching():
        yield
    if _pause(generators.have_chosen()):
        generators.reseed()


def _pause(has_chosen: bool) -> bool:
    """Returns whether the process goes on as a copy."""
    try:
        return os.write(_DESCRIPTOR, bytes([has_chosen])) == 1
    except OSError:
        # An earlier version of the command makes no such copies.
        return False


class _Generators:
    """The generators that the kernel has seeded, and whether the imports have used them."""

    def __init__(self) -> None:
        shared: random.Random = random._inst
        self.seeded = {id(shared): (shared, _state(shared))}
        self.has_asked_kernel = False

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        with (
            _after(random.Random, "seed", self._note_seed),
            _after(random.SystemRandom, "random", self._note_choice),
            _after(random.SystemRandom, "getrandbits", self._note_bits),
        ):
            yield

    def have_chosen(self) -> bool:
        """Two processes may make the same choice by chance, whereas they never draw the same id.

        `random.seed(1)` counts too, because no other seed may replace that one.
        """
        return self.has_asked_kernel or any(_state(generator) != state for generator, state in self.seeded.values())

    def reseed(self) -> None:
        for generator, _ in self.seeded.values():
            random.Random.seed(generator)

    def _note_seed(self, generator: random.Random, a: object = None, version: object = None) -> None:
        if a is None:
            self.seeded[id(generator)] = (generator, _state(generator))

    def _note_choice(self, _generator: random.Random) -> None:
        self.has_asked_kernel = True

    def _note_bits(self, _generator: random.Random, k: int) -> None:
        self.has_asked_kernel |= k < _MIN_ID_BITS


def _state(generator: random.Random) -> object:
    # The method of `Random` reads an attribute that `__init__` sets, and a subclass may replace it.
    return super(random.Random, generator).getstate()


@contextlib.contextmanager
def _after(owner: type, name: str, observe: Callable[..., None]) -> Iterator[None]:
    """Calls `observe` with the arguments after each call of a method."""
    method = getattr(owner, name)

    def observed(*arguments: Any, **keywords: Any) -> Any:
        result = method(*arguments, **keywords)
        observe(*arguments, **keywords)
        return result

    setattr(owner, name, observed)
    try:
        yield
    finally:
        # The application may have patched it too.
        if getattr(owner, name) is observed:
            setattr(owner, name, method)
