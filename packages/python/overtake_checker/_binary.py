"""Finds and runs the `overtake` command."""

import importlib.metadata
import os
import platform
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from ._verdicts import NotCheckable

# The first would remove the assertions of an invariant. The others make each client write a database of coverage.
WITHHELD = ("PYTHONOPTIMIZE", "COV_CORE_", "COVERAGE_PROCESS_")
_PROGRESS = re.compile(r"\S.* states, depth \d+, frontier \d")
# A worker of xdist outlives the process that the user has started.
_PARENT = os.getppid()


def find() -> Path:
    """The binary that `OVERTAKE_BINARY` names, or else the one in this package's wheel."""
    system, machine, library = platform.system(), platform.machine(), platform.libc_ver()[0]
    if (system, machine, library) != ("Linux", "x86_64", "glibc"):
        here = f"{system} on {machine}" + (" without glibc" if system == "Linux" and library != "glibc" else "")
        raise NotCheckable(
            f"Overtake needs Linux 5.11 or later on x86-64 with glibc, and this is {here}; "
            "run the check on such a machine, for example in CI with Debian or Ubuntu"
        )
    if given := os.environ.get("OVERTAKE_BINARY"):
        if not (found := shutil.which(given)):
            raise FileNotFoundError(f"OVERTAKE_BINARY is {given!r}, which is no executable file")
        return Path(found).absolute()
    for distribution in importlib.metadata.distributions(name="overtake-checker"):
        for file in distribution.files or []:
            if file.name == "overtake":
                # `pip install --target` moves the scripts after it has recorded their paths.
                for path in (file, "bin/overtake"):
                    if found := shutil.which(str(distribution.locate_file(path))):
                        return Path(found).resolve()
    raise FileNotFoundError(
        "the `overtake` command is missing; install the wheel of overtake-checker, or set OVERTAKE_BINARY"
    )


def run(binary: Path, arguments: Sequence[str], directory: Path) -> tuple[int, str]:
    """Returns the exit code and the output. The commands in that output work in `directory`."""
    on_path = shutil.which("overtake")
    name = "overtake" if on_path and binary.samefile(on_path) else os.path.relpath(binary, directory)
    environment = {name: value for name, value in os.environ.items() if not name.startswith(WITHHELD)}
    runners = [os.getpid(), _PARENT] if _is_xdist_worker() else [os.getpid()]
    done = subprocess.run(
        [name, *arguments],
        executable=binary,
        cwd=directory,
        env=environment | {"NO_COLOR": "1", "OVERTAKE_ENDS_WITH": ",".join(map(str, runners))},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
    )
    text = done.stdout
    # `splitlines` also splits at characters such as U+2028, which may be in the user's data.
    for line in done.stderr.split("\n"):
        # GitHub reads an annotation only at the start of a line, and pytest indents the text of an exception.
        if line.startswith(("::error", "::warning", "::notice")):
            sys.stderr.write(f"{line}\n")
        elif not _PROGRESS.match(line):
            text += f"{line}\n"
    return done.returncode, text.rstrip()


def _is_xdist_worker() -> bool:
    # A script that a test starts inherits the variable.
    return "PYTEST_XDIST_WORKER" in os.environ and "execnet" in sys.modules
