"""Rebuilds in a client's process what `_packing` has pickled."""

import importlib
import importlib.machinery
import importlib.util
import marshal
import sys
import types
from collections.abc import Mapping

from ._checker import CheckInClient
from ._job import Module

SCRIPT = "__overtake_main__"
"""The name under which a client imports the main script, so that `if __name__ == "__main__"` is false."""


class _Loader(importlib.machinery.SourceFileLoader):
    """Writes no bytecode. Otherwise the first client would compile a module that later ones only load."""

    def set_data(self, path: str, data: object, *, _mode: int = 0o666) -> None:
        pass


class Finder:
    """Imports each of the user's modules from the file that the test has loaded."""

    def __init__(self, modules: Mapping[str, Module]) -> None:
        self.modules = modules

    def find_spec(self, name: str, path: object, target: object = None) -> importlib.machinery.ModuleSpec | None:
        if not (module := self.modules.get(name)):
            return None
        if file := module["file"]:
            return importlib.util.spec_from_file_location(
                name, file, loader=_Loader(name, file), submodule_search_locations=module["path"]
            )
        spec = importlib.machinery.ModuleSpec(name, None)
        spec.submodule_search_locations = module["path"]
        return spec


def variable(module: str, name: str) -> object:
    """A global of a freshly imported module."""
    variables = vars(_script() if module == "__main__" else importlib.import_module(module))
    if name not in variables:
        raise ImportError(
            f"importing {module} does not create `{name}`, which cannot be copied; "
            'create it at the top level, before the first check and outside `if __name__ == "__main__"`'
        )
    return variables[name]


def _script() -> types.ModuleType:
    if SCRIPT not in sys.modules:
        spec = importlib.util.find_spec(SCRIPT)
        assert spec and spec.loader
        sys.modules[SCRIPT] = importlib.util.module_from_spec(spec)
        try:
            spec.loader.exec_module(sys.modules[SCRIPT])
        except CheckInClient:
            pass
    return sys.modules[SCRIPT]


def function(
    code: bytes, module: str, closure: tuple[types.CellType, ...] | None, helpers: Mapping[str, object]
) -> types.FunctionType:
    variables = vars(importlib.import_module(module))
    variables.update(helpers)
    return types.FunctionType(marshal.loads(code), variables, closure=closure)


def cell() -> types.CellType:
    return types.CellType()


def set_attributes(target: object, attributes: Mapping[str, object]) -> None:
    for name, value in attributes.items():
        setattr(target, name, value)
