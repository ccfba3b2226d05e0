"""The script that Overtake starts for each client, setup and invariant: `_main.py JOB ROLE [ARGUMENT…]`."""

import os
import pickle
import sys

if __name__ == "__main__":
    package = os.path.dirname(os.path.abspath(__file__))
    with open(sys.argv[1], "rb") as file:
        job = pickle.load(file)
    sys.path[:] = [*job["path"], os.path.dirname(package)]

    from overtake_checker._roles import run

    sys.exit(run(job, os.path.dirname(sys.argv[1]), sys.argv[2], sys.argv[3:]))
