"""Writes a result or an effect as one line that is the same for equal values, and differs for different ones.

`repr` does neither: it shows addresses and the order of sets, and many classes leave their fields out of it.
"""

import collections
import enum
import re
import sys
import types
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set, ValuesView
from typing import Any

from ._refusal import refuse
from ._tracebacks import describe

# The `repr` of these modules' types shows the whole value.
_VALUE_MODULES = {"datetime", "uuid", "pathlib", "fractions", "ipaddress", "bson", "zoneinfo"}
# The items or the number are all that counts in a container or a number from these modules.
_PLAIN_MODULES = re.compile(
    r"(builtins|collections|datetime|decimal|sqlalchemy|bson\.(int64|son)|rest_framework\.utils)(\.|$)"
)
_WORDS = re.compile(r"(?!(None|True|False|nan|inf)$)[A-Za-z]([A-Za-z0-9_ .:/-]*[A-Za-z0-9_.])?")
# What SQLAlchemy, pydantic and Python itself keep in an object.
_BOOKKEEPING = {"_sa_instance_state", "__pydantic_fields_set__", "__weakref__", "__dict__"}
# These say nothing about what a request has done, and would fill the counterexample.
_ROUTINE_HEADERS = {
    *("allow", "content-length", "content-type", "date", "server", "vary"),
    *("cross-origin-opener-policy", "referrer-policy", "x-content-type-options", "x-frame-options"),
}
_IMMUTABLE_TYPE, _HEAP_TYPE = 1 << 8, 1 << 9


class _Opaque(Exception):
    """A value has no state that can be compared."""


def result_text(value: object) -> str:
    """The text, or the end of the check if the value cannot be compared."""
    return _line(value, "returned", "return plain data, or None")


def effect_text(value: object) -> str:
    """Like `result_text`, for the argument of `effect`."""
    return _line(value, "declared as an effect", "give `effect` plain data")


def _line(value: object, verb: str, advice: str) -> str:
    try:
        text = value if type(value) is str and _WORDS.fullmatch(value) else _text(value, ())
    except _Opaque as error:
        kind, inner = type(value).__qualname__, error.args[0]
        where = f"a {kind}" if inner is value else f"a {kind} that contains a {type(inner).__qualname__}"
        refuse(f"a client has {verb} {where}, which cannot be compared; {advice}")
    except Exception as error:
        refuse(f"what a client has {verb} cannot be read; {advice}:\n{describe(error)}")
    # Overtake would take that word for the start of another directive.
    return text.replace("overtake:", "overtake\\x3a")


def _text(value: Any, outer: tuple[int, ...]) -> str:
    if id(value) in outer:
        return f"<cycle {outer.index(id(value))}>"
    outer = (*outer, id(value))

    def texts(items: Iterable[object]) -> list[str]:
        return [_text(item, outer) for item in items]

    def record(fields: Iterable[tuple[str, object]], *contents: str) -> str:
        parts = [*contents, *(f"{name}={_text(item, outer)}" for name, item in fields)]
        return f"{type(value).__name__}({', '.join(parts)})"

    if isinstance(value, enum.Enum):
        return f"<{type(value).__name__}.{value.name or value.value}>"
    if isinstance(value, type):
        return f"<class {value.__module__}.{value.__qualname__}>"
    if (text := _scalar(value) or _container(value, texts)) is not None:
        if _PLAIN_MODULES.match(type(value).__module__):
            return text
        return record(_named(_attributes(value)), text)
    if type(value).__module__.partition(".")[0] in _VALUE_MODULES:
        return repr(value)
    if _is_a(value, "django.db.models", "QuerySet"):
        return "[" + ", ".join(texts(value)) + "]"
    if _is_a(value, "django.db.models", "Model"):
        names = [field.attname for field in value._meta.concrete_fields]
        names += sorted(name for name in vars(value) if name not in names and not name.startswith("_"))
        return record((name, vars(value)[name]) for name in names if name in vars(value))
    if _is_response(value):
        headers = {name: text for name, text in value.headers.items() if name.lower() not in _ROUTINE_HEADERS}
        if _is_a(value, "django.http", "HttpResponse") and value.cookies:
            headers["Set-Cookie"] = value.cookies.output(header="")
        return f"Response({', '.join(texts([value.status_code, value.content, *filter(None, [headers])]))})"
    return record(_fields(value))


def _container(value: Any, texts: Callable[[Iterable[object]], list[str]]) -> str | None:
    if isinstance(value, Mapping):
        is_ordered = isinstance(value, collections.OrderedDict)
        # A subclass may show less than it holds, as Django's `QueryDict` does.
        items = dict.items(value) if isinstance(value, dict) and not is_ordered else value.items()
        pairs = [": ".join(texts(pair)) for pair in items]
        return "{" + ", ".join(pairs if is_ordered else sorted(pairs)) + "}"
    if isinstance(value, Set):
        return "{" + ", ".join(sorted(texts(value))) + "}" if value else "set()"
    if isinstance(value, tuple):
        return "(" + ", ".join(texts(value)) + (",)" if len(value) == 1 else ")")
    if isinstance(value, Sequence | ValuesView):
        return "[" + ", ".join(texts(value)) + "]"
    return None


def _scalar(value: Any) -> str | None:
    if value is None or isinstance(value, bool | complex | range):
        return repr(value)
    if isinstance(value, int) or isinstance(value, float) and value.is_integer():
        return repr(int(value))
    for kind in (float, str):
        if isinstance(value, kind):
            return kind.__repr__(value)
    if isinstance(value, bytes | bytearray | memoryview):
        return repr(bytes(value))
    if _is_a(value, "decimal", "Decimal"):
        digits = f"{value:f}" if value else "0"
        return digits.rstrip("0").rstrip(".") if "." in digits else digits
    if _is_a(value, "datetime", "datetime") and value.utcoffset() is not None:
        return f"<{value.astimezone(sys.modules['datetime'].timezone.utc).isoformat()}>"
    if _is_a(value, "datetime", "date"):
        return f"<{value.isoformat()}>"
    return None


def _is_a(value: object, module: str, name: str) -> bool:
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def _is_response(value: object) -> bool:
    """Whether it is an HTTP response, which also refers to its request, its client and their connections."""
    kinds = (("django.http", "HttpResponse"), ("httpx", "Response"), ("requests", "Response"))
    return any(_is_a(value, module, name) for module, name in kinds)


def _fields(value: Any) -> list[tuple[str, object]]:
    """The attributes of an object, and what pickling saves of the state that an extension type keeps elsewhere."""
    if isinstance(value, types.FunctionType | types.MethodType | types.ModuleType | Iterator):
        raise _Opaque(value)
    fields = _attributes(value)
    if any(_is_native(kind) for kind in type(value).__mro__[:-1]):
        try:
            reduced = value.__reduce_ex__(2)
        except Exception:
            raise _Opaque(value) from None
        if isinstance(value, BaseException):
            fields["args"] = value.args
        else:
            return [("state", [list(it) if isinstance(it, Iterator) else it for it in reduced[1:]])]
    elif type(value) is object:
        raise _Opaque(value)
    return _named(fields)


def _attributes(value: Any) -> dict[str, object]:
    fields = dict(getattr(value, "__dict__", {}))
    for kind in type(value).__mro__:
        for name, slot in vars(kind).items():
            if "__slots__" in vars(kind) and isinstance(slot, types.MemberDescriptorType) and hasattr(value, name):
                fields[name] = getattr(value, name)
    return fields


def _named(fields: Mapping[str, object]) -> list[tuple[str, object]]:
    names = [name for name in fields.keys() - _BOOKKEEPING if not name.startswith("__pydantic") or fields[name]]
    return [(name, fields[name]) for name in sorted(names)]


def _is_native(kind: type) -> bool:
    """Whether the class is written in C and has more state than `object`."""
    attributes = vars(kind)
    is_python = "__slots__" in attributes or not isinstance(attributes.get("__new__"), types.BuiltinFunctionType)
    is_mutable = kind.__flags__ & (_HEAP_TYPE | _IMMUTABLE_TYPE) == _HEAP_TYPE
    return not (is_python and is_mutable) and kind.__basicsize__ > object.__basicsize__
