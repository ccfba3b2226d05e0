"""Finds and runs the `overtake` command."""

import contextlib
import importlib.metadata
import os
import platform
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Sequence
from pathlib import Path

from ._progress import MARK, Progress
from ._verdicts import NotCheckable

# The first would remove the assertions of an invariant. The others make each client write a database of coverage.
WITHHELD = ("PYTHONOPTIMIZE", "COV_CORE_", "COVERAGE_PROCESS_")
# After Ctrl-C, which reaches the command too, it gets as many seconds to end as `subprocess.run` allows.
_GRACE = 0.25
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


def run(binary: Path, arguments: Sequence[str], directory: Path, scenario: str = "check") -> tuple[int, str]:
    """Returns the exit code and the output, and shows progress. The commands in that output work in `directory`."""
    on_path = shutil.which("overtake")
    name = "overtake" if on_path and binary.samefile(on_path) else os.path.relpath(binary, directory)
    runners = [os.getpid(), _PARENT] if _is_xdist_worker() else [os.getpid()]
    progress = Progress(scenario, shares_terminal=_is_xdist_worker())
    environment = {name: value for name, value in os.environ.items() if not name.startswith(WITHHELD)}
    environment |= {
        "NO_COLOR": "1",
        "OVERTAKE_ENDS_WITH": ",".join(map(str, runners)),
        "OVERTAKE_PROGRESS": "live" if progress.is_live else "log",
    }
    with (
        contextlib.closing(progress),
        tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as output,
        subprocess.Popen(
            [name, *arguments],
            executable=binary,
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
        ) as process,
    ):
        try:
            errors = _errors(process.stderr or (), progress)
            code = process.wait()
        except BaseException:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(_GRACE)
            raise
        finally:
            process.kill()
        output.seek(0)
        return code, (output.read() + errors).rstrip()


def _errors(lines: Iterable[str], progress: Progress) -> str:
    """Passes on progress and annotations as they come, and returns the rest of the command's standard error."""
    text = ""
    for line in lines:
        if line.startswith(MARK):
            progress.show(line.removeprefix(MARK).rstrip())
        elif line.startswith(("::error", "::warning", "::notice")):
            # GitHub reads an annotation only at the start of a line, and pytest indents the text of an exception.
            sys.stderr.write(line)
        else:
            text += line
    return text


def _is_xdist_worker() -> bool:
    # A script that a test starts inherits the variable.
    return "PYTEST_XDIST_WORKER" in os.environ and "execnet" in sys.modules
