"""Describes a check in two files: `overtake.toml` for the command, and a job for the processes that it starts."""

import os
import pickle
import sys
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from . import _django, _flags, _private, _toml
from ._binary import WITHHELD
from ._calls import Call, as_call, kinds
from ._job import JOB, DjangoSettings, Job
from ._packing import pack, user_modules
from ._shared_memory import refuse_shared_variables

CONFIG = "overtake.toml"
_MOST_CLIENTS = 12
# The command sets these, and those of the test must not replace its values.
_ADDRESSES = ("REDIS_URL", "REDIS_URLS", "MONGODB_URI", "MEMCACHED", "ZOOKEEPER", "DATABASE_URL")
_POSTGRES_SETTINGS = ("PGHOST", "PGPORT", "PGUSER", "PGPASSWORD", "PGDATABASE", "PGSSLMODE")


class Scenario:
    """The functions and options of one check, validated and packed."""

    def __init__(self, client: object, options: Mapping[str, Any], test_variables: Mapping[str, str]) -> None:
        self.options = options
        self.calls = _client_calls(client, options)
        self.kinds = kinds(self.calls)
        self.env = dict(options.get("env", {}))
        parts = {role: [as_call(options[role], f"the {role}")] for role in ("setup", "invariant") if role in options}
        if "invariant" in parts:
            refuse_shared_variables(self.calls, parts["invariant"][0])
        if options.get("one_process"):
            parts["calls"] = self.calls
        else:
            parts |= {str(kind): [self.calls[kind]] for kind in self.kinds}
        self.workers = {f"worker-{at}": [worker] for at, worker in enumerate(_worker_calls(options))}
        parts |= self.workers
        django = _django.capture()
        # A check inherits the test's variables, but a replay from the command line would lack them.
        fixed = {*_ADDRESSES, *_POSTGRES_SETTINGS, "LD_PRELOAD", *self.env}
        names = [name for name in test_variables if name not in fixed and not name.startswith(WITHHELD)]
        self.private = _private.Private(
            variables={name: test_variables[name] for name in names},
            overrides=django["overrides"] if django else None,
        )
        self.job = Job(
            path=[os.path.abspath(entry) for entry in sys.path if isinstance(entry, str)],
            modules=user_modules(),
            django=DjangoSettings(module=django["module"], overrides=None) if django else None,
            private=None,
            parts={part: pack(calls) for part, calls in parts.items()},
            kinds=self.kinds,
            migrates=bool(django and options.get("postgres")) and _django.has_database(),
            may_fail=bool(options.get("may_fail")),
            may_leave_out=bool(options.get("may_fail")),
            declares_success=False,
        )

    def write(self, folder: Path, name: str) -> str:
        """Writes the files, and returns the text of `overtake.toml`."""
        job = self.job
        start = [sys.executable, str(Path(__file__).absolute().with_name("_main.py")), str(folder / JOB)]
        keys = {"name": name, "directory": os.getcwd()} | _flags.scenario_keys(self.options)
        if "setup" in job["parts"] or job["migrates"]:
            keys["setup"] = [*start, "setup"]
        if "invariant" in job["parts"]:
            keys["check"] = [*start, "invariant"]
        if self.workers:
            keys["background"] = [[*start, "client", part] for part in self.workers]
        if self.env:
            keys["env"] = self.env
        clients: list[dict[str, object]] = []
        if "calls" in job["parts"]:
            calls = {
                "kinds": self.kinds,
                "serial": [*start, "serial"],
                "may-omit": "some" if job["may_leave_out"] else "none",
                "may-discard": job["may_fail"],
            }
            clients.append({"command": [*start, "together"], "calls": calls})
        else:
            counts = Counter(self.kinds)
            is_named = len({self.calls[kind].name for kind in counts}) == len(counts) > 1
            for kind, count in counts.items():
                label = self.calls[kind].name if is_named else "client"
                clients.append({"name": label, "command": [*start, "client", str(kind)], "count": count})
        text = _toml.document(keys, clients)
        if any(self.private.values()):
            job["private"] = path = _private.path_for(folder)
            _private.write(path, self.private)
        (folder / JOB).write_bytes(pickle.dumps(job))
        (folder / CONFIG).write_text(text, encoding="utf-8")
        return text


def _worker_calls(options: Mapping[str, Any]) -> list[Call]:
    workers = options.get("background", [])
    listed = workers if isinstance(workers, list | tuple) else [workers]
    return [as_call(one, "a background worker") for one in listed]


def _client_calls(client: object, options: Mapping[str, Any]) -> list[Call]:
    args, count = options.get("args", ()), options.get("clients", 2)
    if not isinstance(args, list | tuple):
        raise TypeError(f"`args` must be a list or a tuple; write `args=[{args!r}]`")
    if isinstance(client, list | tuple):
        if options.get("clients", len(client)) != len(client):
            raise TypeError(f"`clients={count!r}` contradicts the list of {len(client)}; each entry is one client")
        count = len(client)
    if type(count) is not int or not 1 <= count <= _MOST_CLIENTS:
        raise ValueError(f"a check has 1 to {_MOST_CLIENTS} clients, not {count!r}")
    if isinstance(client, list | tuple):
        return [as_call(one, f"client {number}", args) for number, one in enumerate(client, 1)]
    return [as_call(client, "the client", args)] * count
