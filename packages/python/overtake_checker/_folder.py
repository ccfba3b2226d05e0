"""Gives each check a folder of its own."""

import contextlib
import errno
import hashlib
import itertools
import os
import re
from collections.abc import Iterator
from pathlib import Path

_LONGEST = 100
_used: set[Path] = set()


def slug(name: str) -> str:
    """A file name. It ends with a hash if it has lost anything that tells tests apart."""
    short = re.sub(r"[^A-Za-z0-9_.]+", "-", name.replace(".py::", "::")).strip("-.")
    if len(short) <= _LONGEST and re.fullmatch(r"[\w./:]+", name, re.ASCII) and short:
        return short
    return f"{short[-_LONGEST:].lstrip('-.') or 'check'}-{hashlib.sha256(ascii(name).encode()).hexdigest()[:6]}"


@contextlib.contextmanager
def claimed(parent: Path, name: str) -> Iterator[Path]:
    """The first of NAME, NAME.2, … that this process has not used yet and that no other one is using."""
    import fcntl

    for number in itertools.count(1):
        folder = parent / (slug(name) + (f".{number}" if number > 1 else ""))
        if folder in _used:
            continue
        _create(folder)
        with contextlib.ExitStack() as stack:
            try:
                descriptor = os.open(folder, os.O_RDONLY)
                stack.callback(os.close, descriptor)
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                # Its last owner may have removed it in the meantime.
                if not os.path.samestat(os.fstat(descriptor), folder.stat()):
                    continue
            except (BlockingIOError, FileNotFoundError):
                continue
            _used.add(folder)
            yield folder
            return


def _create(folder: Path) -> None:
    try:
        folder.mkdir(parents=True, exist_ok=True)
        if not os.access(folder, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
    except OSError as error:
        advice = "name a writable folder with the keyword `out`, or with `pytest -o overtake_out=FOLDER`"
        raise type(error)(f"a check cannot keep its files in {folder} ({error.strerror}); {advice}") from None
