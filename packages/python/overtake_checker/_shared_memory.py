"""Catches an invariant that waits for clients to change a variable. It would see no change, and always pass."""

import dis
import types
from collections.abc import Iterator, Sequence

from ._calls import Call

_MUTATORS = {"append", "extend", "insert", "add", "update", "setdefault"}


def refuse_shared_variables(clients: Sequence[Call], invariant: Call) -> None:
    """Raises `ValueError` if the invariant reads a variable that a client plainly assigns or fills."""
    changed = {place for client in clients for _, place, is_changed in _uses(client) if is_changed}
    uses = list(_uses(invariant))
    # An invariant that assigns the variable too shares only a lazily created connection.
    changed -= {place for _, place, is_changed in uses if is_changed}
    for name, place, _ in uses:
        if place in changed:
            raise ValueError(
                f"the invariant reads `{name}`, but cannot see what clients put there: each has its own process; "
                "return the value from the client, or store it on the server"
            )


def _uses(call: Call) -> Iterator[tuple[str, object, bool]]:
    """Each use of an outer variable in the function's own body: its name, its identity, and whether it changes."""
    function = call.function
    if not isinstance(function, types.FunctionType):
        return
    cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
    instructions = list(dis.get_instructions(function))
    for at, instruction in enumerate(instructions):
        name = instruction.argval
        if instruction.opname.endswith("_DEREF") and name in cells:
            place: object = id(cells[name])
            value = None if cells[name] == types.CellType() else cells[name].cell_contents
        elif instruction.opname.endswith("_GLOBAL"):
            place, value = (id(function.__globals__), name), function.__globals__.get(name)
        else:
            continue
        # `x.append(…)`, or `x[key] = …`. `isinstance` would evaluate a lazy object.
        is_filled = issubclass(type(value), list | set | dict) and (
            any(isinstance(it.argval, str) and it.argval in _MUTATORS for it in instructions[at + 1 : at + 2])
            and instructions[at + 1].opname in ("LOAD_ATTR", "LOAD_METHOD")
            or any(it.opname == "STORE_SUBSCR" for it in instructions[at + 2 : at + 3])
        )
        yield name, place, is_filled or instruction.opname.startswith("STORE_")
