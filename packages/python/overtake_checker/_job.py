"""The files through which a test and the processes of its check communicate."""

from typing import TypedDict

JOB = "job.pickle"
REFUSAL = "refusal.txt"
"""A process writes here why it cannot be checked."""
SKIPPED, RETURNED_NONE = "a-client-skipped", "a-client-returned-none"
"""A client that ends in this way creates the file."""
SUCCEEDED = "<succeeded>"
"""The result of a call that has returned None, where it must differ from a skip or a failure."""
A_CALL_SKIPS = "a call skips, and the serial orders leave none out; run the test again instead of this command"


class Module(TypedDict):
    """Where a module comes from. A namespace package has no file, and only a package has a path."""

    file: str | None
    path: list[str] | None


class DjangoSettings(TypedDict):
    """The settings module, and what the test has set besides, packed. Only jobs of 0.1.3 contain the latter."""

    module: str | None
    overrides: bytes | None


class Job(TypedDict):
    """What the processes of a check run. It has only built-in types, so that it loads before `sys.path` is set."""

    path: list[str]
    modules: dict[str, Module]
    django: DjangoSettings | None
    private: str | None
    """The file of `_private`, if the check needs one. Jobs of 0.1.3 lack this key."""
    parts: dict[str, bytes]
    """Packed lists of calls: "setup", "invariant", and either "calls" for one process or a number for each kind."""
    kinds: list[int]
    """For each call, the first one that is interchangeable with it. The command may tell more calls apart."""
    migrates: bool
    may_fail: bool
    may_leave_out: bool
    declares_success: bool
    """Whether a client that returns None has the result `SUCCEEDED`."""
