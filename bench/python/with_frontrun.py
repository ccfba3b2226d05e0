"""Checks counter.py with frontrun, in orders with at most two preemptions. Usage: with_frontrun.py URL CLIENTS"""

import sys

import frontrun
import redis
from counter import increment


def main(url: str, clients: int) -> None:
    def reset() -> str:
        redis.Redis.from_url(url).delete("count")
        return url

    result = frontrun.explore(
        setup=reset,
        workers=increment,
        count=clients,
        execution="process",
        reuse_workers=True,
        preemption_bound=2,
        invariant=lambda url: int(redis.Redis.from_url(url).get("count") or 0) == clients,
    )
    print(f"{result.num_explored} runs")
    print("proved" if result.property_holds else f"not proved: {result}")


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
