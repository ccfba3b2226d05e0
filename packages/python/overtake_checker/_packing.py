"""Pickles functions and their arguments for another process.

That process imports each module afresh, so module-level connections are its own. A nested function travels as code,
and gets the globals of the fresh module.
"""

import io
import marshal
import os
import site
import sys
import sysconfig
import types
from collections.abc import Iterator
from typing import Any

import cloudpickle

from . import _unpacking
from ._calls import Call
from ._job import Module
from ._offline import Failed, offline

_LIBRARIES = tuple(
    os.path.join(folder, "")
    for folder in (sysconfig.get_path("stdlib"), site.getusersitepackages(), *site.getsitepackages())
)
_ATTRIBUTES = ("__name__", "__qualname__", "__module__", "__doc__", "__defaults__", "__kwdefaults__", "__dict__")


def pack(value: object) -> bytes:
    """Pickles the value, or raises a `TypeError` that names the variable which prevents it."""
    try:
        return _dumps(value)
    except Failed as error:
        name, culprit = _culprit("a value", value, set())
        kind = f"{type(culprit).__module__}.{type(culprit).__qualname__}"
        raise TypeError(
            f"{name} is a {kind}, which cannot be copied to a client's process ({error}); "
            "create it inside the function, or at the top level of a module"
        ) from None


def user_modules() -> dict[str, Module]:
    """The loaded modules that are not installed. pytest may have found them without `sys.path`."""
    modules = {}
    for name, module in _user_modules():
        path = vars(module).get("__path__")
        name = _unpacking.SCRIPT if name == "__main__" else name
        modules[name] = Module(file=_file(module), path=None if path is None else list(path))
    # With `--import-mode=importlib`, the parents of a test module can be empty stand-ins.
    for name in list(modules):
        while (name := name.rpartition(".")[0]) and not _file(sys.modules.get(name)):
            modules.setdefault(name, Module(file=None, path=list(getattr(sys.modules.get(name), "__path__", []))))
    return modules


def _file(module: object) -> str | None:
    # An attribute of a lazy module would load it.
    file = object.__getattribute__(module, "__dict__").get("__file__") if type(module) is types.ModuleType else None
    return os.path.abspath(file) if isinstance(file, str) else None


def _user_modules() -> Iterator[tuple[str, types.ModuleType]]:
    for name, module in sys.modules.copy().items():
        file = _file(module)
        is_source = file and file.endswith(".py") and not file.startswith(_LIBRARIES)
        if is_source and module.__name__ == name and name.partition(".")[0] != __package__:
            yield name, module


def _dumps(value: object) -> bytes:
    def dump() -> bytes:
        file = io.BytesIO()
        _Pickler(file).dump(value)
        return file.getvalue()

    return offline(dump)


class _Pickler(cloudpickle.Pickler):
    def __init__(self, file: io.BytesIO) -> None:
        super().__init__(file)
        self.variables: dict[int, tuple[str, str]] = {}
        # A module is added to `sys.modules` before those that it imports from, and moved to the end after them.
        for module_name, module in _user_modules():
            for name, value in list(vars(module).items()):
                self.variables.setdefault(id(value), (module_name, name))

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if value is os.environ:
            # The process has variables of its own, and a copy would put those of the test into the job.
            return _unpacking.variable, ("os", "environ")
        if kind is types.CellType:
            return _reduce_cell(value)
        if kind is types.FunctionType:
            return _reduce_function(value) or super().reducer_override(value)
        if id(value) in self.variables and not issubclass(kind, type | types.ModuleType):
            module, name = self.variables[id(value)]
            # A copy has what the test has changed. Only the fresh module can make another connection or lock.
            if not _can_copy(value):
                return _unpacking.variable, (module, name)
        return super().reducer_override(value)


def _can_copy(value: object) -> bool:
    try:
        offline(lambda: cloudpickle.dumps(value))
    except Failed:
        return False
    return True


def _reduce_cell(cell: types.CellType) -> tuple[Any, ...]:
    # The contents come last, because a recursive function is in its own closure.
    try:
        return _unpacking.cell, (), {"cell_contents": cell.cell_contents}, None, None, _unpacking.set_attributes
    except ValueError:
        return _unpacking.cell, ()


def _reduce_function(function: types.FunctionType) -> tuple[Any, ...] | None:
    """None for a function that has an importable name, or no importable module."""
    name = function.__globals__.get("__name__", "")
    module = sys.modules.get(name)
    if name == "__main__" or not _file(module) or vars(module) is not function.__globals__ or _has_name(function):
        return None
    # pytest adds these globals when it rewrites assertions.
    helpers = {key: function.__globals__[key] for key in _names(function.__code__) if key in function.__globals__}
    helpers = {key: value for key, value in helpers.items() if key.startswith("@")}
    arguments = (marshal.dumps(function.__code__), name, function.__closure__, helpers)
    state = {attribute: getattr(function, attribute) for attribute in _ATTRIBUTES}
    return _unpacking.function, arguments, state, None, None, _unpacking.set_attributes


def _has_name(function: types.FunctionType) -> bool:
    found: object = sys.modules.get(function.__module__)
    for part in function.__qualname__.split("."):
        found = getattr(found, part, None)
    return found is function and function.__module__ != "__main__"


def _names(code: types.CodeType) -> set[str]:
    return set(code.co_names).union(*(_names(inner) for inner in code.co_consts if isinstance(inner, types.CodeType)))


def _culprit(name: str, value: object, seen: set[int]) -> tuple[str, object]:
    """The innermost argument or variable that cannot be pickled."""
    seen.add(id(value))
    for inner_name, inner in _contents(name, value):
        if id(inner) not in seen:
            try:
                _dumps(inner)
            except Failed:
                found = _culprit(inner_name, inner, seen)
                if type(found[1]) is not types.FunctionType:
                    return found
    return name, value


def _contents(name: str, value: Any) -> Iterator[tuple[str, object]]:
    # `isinstance` would evaluate a lazy object.
    kind = type(value)
    if kind is Call:
        yield "the function", value.function
        yield from ((f"argument {at} of `{value.name}`", item) for at, item in enumerate(value.args, 1))
        yield from ((f"the argument `{key}` of `{value.name}`", item) for key, item in value.kwargs.items())
    elif kind is types.MethodType:
        yield f"the object of the method `{value.__name__}`", value.__self__
    elif kind is types.FunctionType:
        for variable, cell in zip(value.__code__.co_freevars, value.__closure__ or (), strict=True):
            if cell != types.CellType():
                yield f"the variable `{variable}` of `{value.__name__}`", cell.cell_contents
    elif kind in (list, tuple):
        yield from ((f"an item of {name}", item) for item in value)
    elif kind is dict:
        yield from ((f"the entry {key!r} of {name}", item) for key, item in value.items())
