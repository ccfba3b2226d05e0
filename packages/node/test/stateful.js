// Clients whose module draws random numbers and reads the time while it is imported.
const assert = require("node:assert/strict");
const { randomBytes, randomInt, randomUUID, webcrypto } = require("node:crypto");
const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { criticalSection, skip } = require("overtake-checker");
const { redis } = require("./redis.js");

if (process.env.STARTS) fs.appendFileSync(process.env.STARTS, "start\n");
if (process.env.CHOOSES) Math.random();

const { random } = Math;
// A check refuses a plain variable that differs from the test's, but does not look into an instance.
class Worker {
  token = randomBytes(16).toString("hex");
  id = randomUUID();
  started = Date.now();
}
const worker = new Worker();

/** Fails if another client has drawn one of the same. */
async function drawTokens() {
  const words = webcrypto.getRandomValues(new BigUint64Array(1));
  const tokens = [randomBytes(16).toString("hex"), randomUUID(), randomInt(2 ** 47), random(), words[0]];
  assert.equal(await redis("sadd", "tokens", ...tokens), `${tokens.length}`);
  await redis("set", "time", Date.now());
}

async function enterAs(owner) {
  if (!(await redis("set", "lock", owner, "nx")) && (await redis("get", "lock")) !== owner) skip();
  await criticalSection(() => redis("incr", "entries"));
}

const enterWithToken = () => enterAs(worker.token);
const enterWithId = () => enterAs(worker.id);

async function assertIsNew() {
  assert.ok(Date.now() - worker.started < 500);
  await redis("rpush", "times", Date.now());
  await sleep(1000);
  await redis("incr", "ends");
}

module.exports = { assertIsNew, drawTokens, enterWithId, enterWithToken };
