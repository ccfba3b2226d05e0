"""Sends requests from `__del__` while the interpreter shuts down."""

import os
import socket
import sys

# A socket object could be finalised first.
connection = socket.create_connection(("localhost", 6379)).detach()


def request(*words):
    arguments = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
    os.write(connection, f"*{len(words)}\r\n{arguments}".encode())
    reply = os.read(connection, 1024).decode().split()
    return None if reply == ["$-1"] else reply[-1].lstrip("+:")


class AtShutdown:
    def __init__(self, action):
        self.action = action

    def __del__(self):
        self.action()


role = sys.argv[1]
if role == "check":
    assert request("GET", "count") == "2"
elif role == "check-lock":
    assert request("GET", "lock") == "1"
else:
    has_lock = request("SET", "lock", "1", "NX")
    if role == "bug":
        finaliser = AtShutdown(lambda: request("SET", "count", str(int(request("GET", "count") or 0) + 1)))
    elif role == "fix":
        finaliser = AtShutdown(lambda: request("INCR", "count"))
    elif not has_lock:
        finaliser = AtShutdown(lambda: request("DEL", "lock"))
