"""Runs code in a copy of this process that can reach no server.

Pickling evaluates a lazy object, such as a Django QuerySet, and the test's process is connected to real databases.
Drivers written in C bypass Python's `socket` module, so only the kernel sees every request.
"""

import contextlib
import ctypes
import gc
import os
import signal
import stat
import struct
import warnings
from collections.abc import Callable
from typing import NoReturn

# `connect`, `sendto`, `sendmsg` and `sendmmsg` on x86-64.
_NETWORK_CALLS = (42, 44, 46, 307)
_PR_SET_SECCOMP, _PR_SET_NO_NEW_PRIVS, _SECCOMP_MODE_FILTER = 22, 38, 2
_LOAD_CALL_NUMBER, _JUMP_IF_EQUAL, _RETURN = 0x20, 0x15, 0x06
_ALLOW, _RAISE_SIGSYS = 0x7FFF0000, 0x30000
# The first byte of the copy's answer.
_VALUE, _ERROR = b"v", b"e"


class Failed(Exception):
    """The function has raised an exception with this text, or has tried to reach a server."""


def offline(function: Callable[[], bytes]) -> bytes:
    """Returns the function's value, or raises `Failed`. What the function changes in memory is lost."""
    reader, writer = os.pipe()
    with warnings.catch_warnings():
        # Python warns if there are other threads. The copy waits for none of them.
        warnings.simplefilter("ignore", DeprecationWarning)
        child = os.fork()
    if child == 0:
        _answer(function, writer)
    os.close(writer)
    status = 0
    try:
        with open(reader, "rb") as pipe:
            answer = pipe.read()
    except BaseException:
        os.kill(child, signal.SIGKILL)
        raise
    finally:
        # An application that ignores SIGCHLD has no children to wait for.
        with contextlib.suppress(ChildProcessError):
            status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    if status == signal.SIGSYS:
        raise Failed("that would send a request to a real server")
    if status != 0 or not answer:
        raise Failed("the attempt has crashed")
    if answer.startswith(_ERROR):
        raise Failed(answer[1:].decode())
    return answer[1:]


def _answer(function: Callable[[], bytes], writer: int) -> NoReturn:
    try:
        # The finalizer of a forgotten connection would say goodbye to its server.
        gc.disable()
        _detach_sockets()
        _exit_on_network_calls()
        try:
            answer = _VALUE + function()
        except Exception as error:
            answer = _ERROR + str(error).encode(errors="backslashreplace")
        with open(writer, "wb") as pipe:
            pipe.write(answer)
        os._exit(0)
    finally:
        os._exit(1)


def _detach_sockets() -> None:
    """A TLS library sends with a plain `write`, which the filter must allow."""
    nowhere = os.open(os.devnull, os.O_RDWR)
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        # The descriptor of the listing itself is closed by now.
        with contextlib.suppress(OSError):
            if stat.S_ISSOCK(os.fstat(descriptor).st_mode):
                os.dup2(nowhere, descriptor)


def _exit_on_network_calls() -> None:
    """Installs a seccomp filter. An error code would not do, because a driver retries or hides it."""
    instructions = [(_LOAD_CALL_NUMBER, 0, 0, 0)]
    for number in _NETWORK_CALLS:
        instructions += [(_JUMP_IF_EQUAL, 0, 1, number), (_RETURN, 0, 0, _RAISE_SIGSYS)]
    instructions.append((_RETURN, 0, 0, _ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *it) for it in instructions))
    program = struct.pack("HP", len(instructions), ctypes.addressof(code))

    libc, word = ctypes.CDLL(None), ctypes.c_ulong
    # The handler's argument is the number of the signal, which thus becomes the exit code.
    libc.signal(signal.SIGSYS, libc._exit)
    libc.prctl(_PR_SET_NO_NEW_PRIVS, word(1), word(0), word(0), word(0))
    if libc.prctl(_PR_SET_SECCOMP, word(_SECCOMP_MODE_FILTER), program, word(0), word(0)) != 0:
        import resource

        # Without seccomp, a process that can open no descriptor has no socket either.
        resource.setrlimit(resource.RLIMIT_NOFILE, (0, 0))
