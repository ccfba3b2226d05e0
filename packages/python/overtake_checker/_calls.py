"""A function together with its arguments."""

import functools
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ParamSpec

_P = ParamSpec("_P")


class Call:
    """A function and its arguments. Create one with `call`."""

    def __init__(self, function: Callable[..., object], args: Sequence[object], kwargs: Mapping[str, object]) -> None:
        self.function, self.args, self.kwargs = function, tuple(args), dict(kwargs)

    def __call__(self) -> object:
        return self.function(*self.args, **self.kwargs)

    @property
    def name(self) -> str:
        """The function's name, or "client" if it has none."""
        name = getattr(self.function, "__name__", "")
        return name if isinstance(name, str) and name.isidentifier() else "client"


def call(function: Callable[_P, object], /, *args: _P.args, **kwargs: _P.kwargs) -> Call:
    """Describes a call of `function` without making it, for a client, a setup or an invariant with arguments."""
    return Call(function, args, kwargs)


def as_call(function: Any, role: str, args: Sequence[object] = ()) -> Call:
    """Binds the arguments, and raises `TypeError` if the call could not run the function's body."""
    import inspect

    if inspect.iscoroutine(function):
        function.close()
        raise TypeError(f"{role} is a coroutine; pass `{function.__name__}` itself, or `call({function.__name__}, …)`")
    if not callable(function):
        raise TypeError(f"{role} must be a function, not {function!r}; pass `f` or `call(f, …)` instead of `f(…)`")
    bound = Call(function, args, {})
    while True:
        inner = bound.function
        if isinstance(inner, Call):
            bound = Call(inner.function, inner.args + bound.args, inner.kwargs | bound.kwargs)
        elif type(inner) is functools.partial:
            bound = Call(inner.func, inner.args + bound.args, inner.keywords | bound.kwargs)
        else:
            break
    if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
        raise TypeError(f"{role} is a generator, so a call would not run its body; remove `yield` from `{bound.name}`")
    try:
        # A decorator may supply arguments of the function that it wraps.
        signature = inspect.signature(inner, follow_wrapped=False)
    except (TypeError, ValueError):
        return bound
    try:
        signature.bind(*bound.args, **bound.kwargs)
    except TypeError as error:
        raise TypeError(f"{role} cannot be called: {error}; give its arguments with `call(f, …)`") from None
    return bound


def kinds(calls: Sequence[Call]) -> list[int]:
    """For each call, the index of the first one that is interchangeable with it."""
    return [next(at for at, other in enumerate(calls) if _is_same_call(one, other)) for one in calls]


def _is_same_call(one: Call, other: Call) -> bool:
    return (
        one.function == other.function
        and (len(one.args), one.kwargs.keys()) == (len(other.args), other.kwargs.keys())
        and all(map(_is_same, one.args, other.args))
        and all(_is_same(value, other.kwargs[name]) for name, value in one.kwargs.items())
    )


def _is_same(one: object, other: object) -> bool:
    # Equal objects that can change are different arguments if the calls share a process.
    return one is other or type(one) is type(other) and type(one) in (int, float, str, bytes) and one == other
