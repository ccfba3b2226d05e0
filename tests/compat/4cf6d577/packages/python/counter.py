import os
import socket

from django.conf import settings


def count():
    with socket.create_connection(("localhost", 6379)) as connection, connection.makefile("rw", newline="") as redis:

        def send(*words):
            redis.write(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words))
            redis.flush()
            return redis.readline()[1:]

        key = os.environ["KEY"]
        send("SET", key, str(int(send("INCRBY", key, "0")) + settings.STEP))
