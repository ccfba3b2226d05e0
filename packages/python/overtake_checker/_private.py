"""Keeps what a check takes from the test's process without being given it, such as environment variables.

That may be a password, and users upload the folder of a check. So it goes into a temporary file that only its owner
can read, and the job has only the path.
"""

import contextlib
import os
import pickle
from typing import TypedDict


class Private(TypedDict):
    """The variables that the tests have changed, and the Django settings that they have overridden, packed."""

    variables: dict[str, str]
    overrides: bytes | None


def path_for(folder: os.PathLike[str]) -> str:
    """The file of the check in this folder. A later run of the test replaces it."""
    import hashlib
    import tempfile

    digest = hashlib.sha256(os.fsencode(folder)).hexdigest()[:16]
    return os.path.join(tempfile.gettempdir(), f"overtake-private-{os.geteuid()}-{digest}")


def write(path: str, private: Private) -> None:
    """Creates the file anew, so that it cannot be one that somebody else has prepared."""
    remove(path)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        pickle.dump(private, file)


def read(path: str) -> Private | None:
    """None if the file is gone, or is another user's."""
    with contextlib.suppress(OSError), open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW), "rb") as file:
        if os.fstat(file.fileno()).st_uid == os.geteuid():
            private: Private = pickle.load(file)
            return private
    return None


def remove(path: str) -> None:
    """Removes the file if it exists."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
