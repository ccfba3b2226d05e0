"""Procrastinate's worker, which ends when it finds no job. The job inserts a row, which the check counts."""

import asyncio
import sys

import procrastinate

# A larger pool opens its connections concurrently, which multiplies the orders.
app = procrastinate.App(connector=procrastinate.PsycopgConnector(min_size=1, max_size=1))


@app.task(name="send")
async def send(invoice):
    await app.connector.execute_query_async("INSERT INTO sent VALUES (%(invoice)s)", invoice=invoice)


async def setup():
    await app.schema_manager.apply_schema_async()
    await app.connector.execute_query_async("CREATE TABLE sent (invoice int)")
    await send.defer_async(invoice=1)


async def work():
    await app.run_worker_async(wait=False, listen_notify=False)


async def exactly_once():
    rows = await app.connector.execute_query_all_async("SELECT invoice FROM sent")
    assert [row["invoice"] for row in rows] == [1]


async def main(role):
    async with app.open_async():
        await role()


roles = {"setup": setup, "work": work, "exactly-once": exactly_once}
asyncio.run(main(roles[sys.argv[1]]))
