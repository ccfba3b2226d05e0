"""The keywords of a check, and their types."""

import os
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import Literal, TypedDict

Duration = str | float | timedelta
"""A number of seconds, or a text such as "500ms"."""
FilePath = str | os.PathLike[str]
Property = Literal["ends", "holds", "keys", "serial", "output"]


class FunctionOptions(TypedDict, total=False):
    """What runs."""

    clients: int
    args: Sequence[object]
    background: Callable[[], object] | Sequence[Callable[[], object]] | None
    setup: Callable[[], object] | None
    invariant: Callable[[], object] | None
    one_process: bool
    env: Mapping[str, str]


class FileOptions(TypedDict, total=False):
    """Where the scenario and its traces go."""

    name: str
    out: FilePath
    save: FilePath
    json_to: FilePath


class ScenarioOptions(TypedDict, total=False):
    """The flags that are keys of `overtake.toml`."""

    redis: bool | int
    zookeeper: bool
    mongodb: bool
    memcached: bool | int
    postgres: bool
    zxids: bool

    ignore: str | Sequence[str]
    without: Property | Sequence[Property]
    deny_warnings: bool
    deny_notices: bool
    read_only: bool
    may_fail: bool
    hit_while: str

    expiries: int
    disconnects: int
    crashes: int
    restarts: int
    interrupts: int
    sweeps: int
    elections: int
    resyncs: int
    key_expiries: int
    evictions: int
    timeouts: int
    duplicates: int
    node_losses: int
    node_returns: int
    node_restarts: int
    redeliveries: int
    pauses: int
    connection_losses: int
    failovers: int

    longest_pause: Duration
    longest_work: Duration
    start_window: Duration
    clock_skew: Duration
    horizon: Duration
    ends_within: Duration
    idle_time: Duration
    long_waits: int
    reorderings: int
    overtakes: int
    preemptions: int
    client_depth: int


class SharedFlags(TypedDict, total=False):
    """The flags of both `check` and `replay --guard`."""

    postgres_bin: FilePath
    memory: str | int
    time: Duration
    junit: FilePath
    json: bool
    verbose: bool


class SearchFlags(TypedDict, total=False):
    """The flags that only `check` has."""

    threads: int
    every_property: bool
    no_reductions: bool
    no_symmetry: bool
    no_renumber: bool
    no_deliver_first: bool


class Options(FunctionOptions, FileOptions, ScenarioOptions, SharedFlags, SearchFlags, total=False):
    """The keywords of `check` and `guard`: the flags of `overtake run`, with underscores for dashes."""
