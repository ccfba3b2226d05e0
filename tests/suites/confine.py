"""A pytest plugin that confines a suite to the server at SERVER_PORT and to sockets that the suite binds itself.

Some tests use default ports or made-up hosts. They must not reach a developer's real server, or depend on the network.
"""

import errno
import os
import socket
import sys

LOOPBACK = ("127.0.0.1", "localhost")
SERVER_PORT = int(os.environ["SERVER_PORT"])
bound = []


def is_allowed(address):
    if any(own.fileno() >= 0 and own.getsockname() == address for own in bound):
        return True
    return address[0] in LOOPBACK and address[1] == SERVER_PORT


def audit(event, args):
    if event == "socket.bind":
        bound.append(args[0])
    elif event in ("socket.getaddrinfo", "socket.gethostbyname") and args[0] not in LOOPBACK:
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
    elif event in ("socket.connect", "socket.sendto") and not is_allowed(args[1]):
        raise OSError(errno.ECONNREFUSED, os.strerror(errno.ECONNREFUSED))


sys.addaudithook(audit)
