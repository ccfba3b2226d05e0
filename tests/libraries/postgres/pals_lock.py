"""A blocking lock of PALs, with its default timeout of 30 s. The argument is the seconds of work."""

import os
import sys
import time

import pals

url = "postgresql+psycopg://" + os.environ["DATABASE_URL"].split("://")[1]
with pals.Locker("billing", url).lock("invoices"):
    print("overtake: mark holds")
    time.sleep(int(sys.argv[1]))
    print("overtake: unmark holds")
