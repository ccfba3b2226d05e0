const assert = require("node:assert/strict");
const { test } = require("node:test");
const { call, check } = require("overtake-checker");
const { redis } = require("../redis.js");

async function placeOrder(isStoredFirst) {
  if (isStoredFirst) await redis("set", "order", "placed");
  await redis("lpush", "jobs", "receipt");
  if (!isStoredFirst) await redis("set", "order", "placed");
}

function sendReceipts() {
  setInterval(async () => {
    if (await redis("rpop", "jobs")) await redis("set", "receipt", (await redis("get", "order")) ?? "missing");
  }, 1000);
}

test("a job that is queued first can miss its order", async () => {
  const options = { background: sendReceipts, idleTime: "2s", redis: true };
  await assert.rejects(check([call(placeOrder, false)], options), { name: "Violation", message: /missing/ });
  assert.equal((await check([call(placeOrder, true)], options)).report.bounds, "1 client, 1 background worker");
});
