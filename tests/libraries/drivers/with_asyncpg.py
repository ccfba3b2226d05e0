"""Sells one item through asyncpg's pool, and records the sale under a new UUID. Usage: with_asyncpg.py setup|bug|fix"""

import asyncio
import sys
import uuid

import asyncpg


async def main(mode):
    async with asyncpg.create_pool(min_size=1, max_size=2) as pool:
        if mode == "setup":
            await pool.execute("CREATE TABLE stock (amount int); CREATE TABLE sale (id uuid PRIMARY KEY)")
            await pool.execute("INSERT INTO stock VALUES ($1)", 10)
            return
        async with pool.acquire() as db, db.transaction():
            amount = await db.fetchval("SELECT amount FROM stock" + (" FOR UPDATE" if mode == "fix" else ""))
            await db.execute("UPDATE stock SET amount = $1", amount - 1)
            sale = uuid.uuid4()
            assert await db.fetchval("INSERT INTO sale VALUES ($1) RETURNING id", sale) == sale


asyncio.run(main(sys.argv[1]))
