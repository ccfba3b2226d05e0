import asyncio
import os

import redis.asyncio


async def increment(client):
    count = int(await client.get("count") or 0)  # sends GET count
    await client.set("count", count + 1)  # sends SET count


async def look(client):
    await client.get("other")  # sends GET other


async def main():
    client = redis.asyncio.Redis.from_url(os.environ["REDIS_URL"])
    await asyncio.gather(increment(client), look(client))


asyncio.run(main())
