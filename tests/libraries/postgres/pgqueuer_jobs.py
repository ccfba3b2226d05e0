"""PgQueuer's worker in drain mode. The job inserts a row, so the check sees how often it has run."""

import asyncio
import sys
from datetime import timedelta

import asyncpg
from pgqueuer import PgQueuer
from pgqueuer.db import AsyncpgDriver
from pgqueuer.domain.types import QueueExecutionMode
from pgqueuer.queries import Queries


async def setup(connection):
    queries = Queries(AsyncpgDriver(connection))
    await queries.install()
    await connection.execute("CREATE TABLE sent (invoice text)")
    await queries.enqueue("send", b"1")


async def work(connection):
    driver = AsyncpgDriver(connection)
    queue = PgQueuer(driver)

    @queue.entrypoint("send")
    async def send(job):
        await driver.execute("INSERT INTO sent VALUES ($1)", job.payload.decode())

    await queue.qm.run(mode=QueueExecutionMode.drain, log_aggregation_interval=timedelta(0))


async def exactly_once(connection):
    assert await connection.fetchval("SELECT count(*) FROM sent") == 1


async def not_lost(connection):
    assert await connection.fetchval("SELECT EXISTS (TABLE sent) OR EXISTS (TABLE pgqueuer)")


async def main(role):
    connection = await asyncpg.connect()
    await role(connection)
    await connection.close()


roles = {"setup": setup, "work": work, "exactly-once": exactly_once, "not-lost": not_lost}
asyncio.run(main(roles[sys.argv[1]]))
