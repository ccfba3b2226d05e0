// The other parts of the API. Each of these tests passes.
const assert = require("node:assert/strict");
const { test } = require("node:test");
const Redis = require("ioredis");
const { Violation, call, check, criticalSection, skip } = require("overtake-checker");
const { sell, sellAtomically } = require("./shop.js");

const redis = new Redis(process.env.REDIS_URL, { lazyConnect: true });
const restock = (count) => redis.incrby("tickets", count);

test("a delivery is not lost", async () => {
  await check([call(sellAtomically, redis), call(restock, 10)], {
    redis: true,
    setup: call(restock, 1),
    invariant: async () => assert.equal(await redis.get("tickets"), "10"),
  });
});

test("two requests to one server race", async () => {
  const checked = check(() => sell(redis), { oneProcess: true, setup: call(restock, 1), redis: true });
  await assert.rejects(checked, Violation);
});

test("one client at a time sells", async () => {
  async function sellUnderLock() {
    if (!(await redis.set("lock", "taken", "NX"))) skip();
    await criticalSection(() => sell(redis));
    await redis.del("lock");
  }
  await check(sellUnderLock, { setup: call(restock, 2), redis: true });
});
