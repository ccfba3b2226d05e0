const assert = require("node:assert/strict");
const fs = require("node:fs");
const net = require("node:net");
const path = require("node:path");
const { test } = require("node:test");
const { Violation, call, check, criticalSection, guard, skip } = require("overtake-checker");
const { add, addRacily, redis } = require("../redis.js");
const { run } = require("../run.js");

const violation = (message) => ({ name: "Violation", message });

test("a lost update fails, replays and is guarded, and its fix passes", async () => {
  const error = await check(addRacily, { redis: true }).catch((error) => error);
  assert.ok(error instanceof Violation);
  const [trace] = error.traces;
  assert.match(path.relative(".", trace), /^findings\/a-lost-update[^/]+\/[^/]+\.trace$/);
  const pass = await guard(trace, add, { redis: true });
  assert.match(pass.text, /holds|proved/);
  await assert.rejects(guard(trace, addRacily, { redis: true }), Violation);

  const replay = await run("sh", ["-c", /^ *replay +(.*)/m.exec(error.message)[1]]);
  assert.equal(replay.exit, 0, replay.text);
});

test("clients differ, between a setup and an invariant", async () => {
  const clients = [call(add, "n", 1), call(add, "n", 2)];
  const options = { redis: true, setup: call(add, "n", 10), env: { EXPECTED: "13" } };
  const invariant = async () => (await redis("get", "n")) === process.env.EXPECTED;
  const { text, report, traces } = await check(clients, { ...options, invariant });
  assert.match(text, /2 clients/);
  assert.equal(report.verdict, "proved");
  assert.deepEqual(traces.filter(fs.existsSync), []);
});

test("an invariant that returns false is violated", async () => {
  const invariant = async () => (await redis("get", "n")) === "3";
  await assert.rejects(check(add, { redis: true, invariant }), violation(/returned\s+false/));
});

test("advice names the options, and leaves the user's text alone", async () => {
  const append = async () => void (await redis("set", "keys", ((await redis("get", "keys")) ?? "") + "`crashes = 1`"));
  await assert.rejects(check(append, { redis: true }), violation(/keys is "`crashes = 1`".*`invariant:\s+…`/s));
});

test("results show what the data does not", async () => {
  async function claim() {
    if (await redis("get", "owner")) return new Map([["won", false]]);
    await redis("set", "owner", "somebody");
    return new Map([["won", true]]);
  }
  await assert.rejects(check(claim, { redis: true }), violation(/Map\{"won"\s+=>\s+true\}/));
});

test("an exception fails its client", async () => {
  const client = () => add().then(() => Promise.reject(new RangeError("first line\nsecond line")));
  const headline = /failed:\s+RangeError:\s+first\s+line\s+second\s+line\s+\(\S*check\.test\.js:\d+/;
  await assert.rejects(check(client, { redis: true }), violation(headline));
});

test("requests that nobody awaits are not dropped", async () => {
  const client = () => void setTimeout(() => void (redis("ping"), addRacily()), 10);
  await assert.rejects(check(client, { redis: true }), violation(/serial order/));
});

test("a client ends although its replies arrive through `onread`", async () => {
  const client = () =>
    new Promise((resolve) => {
      const callback = (length, buffer) => resolve(buffer.toString("latin1", 1, length - 2));
      const socket = net.connect({ port: 6379, onread: { buffer: Buffer.alloc(64), callback } });
      socket.write("*2\r\n$4\r\nincr\r\n$1\r\nn\r\n");
    });
  assert.equal((await check(client, { setup: client, redis: true })).report.verdict, "proved");
});

test("a client that skips is left out of the serial order", async () => {
  async function client() {
    if (!(await redis("set", "lock", 1, "nx"))) skip();
    await criticalSection(addRacily);
    await redis("del", "lock");
  }
  assert.doesNotMatch((await check(client, { redis: true })).text, /not tested.*holder/);
});

test("a success is not matched with a failure", async () => {
  async function sell() {
    if (await redis("get", "sold")) throw new Error("sold out");
    await redis("set", "sold", 1);
  }
  await assert.rejects(check(sell, { redis: true, mayFail: true }), violation(/both clients returned '<succeeded>'/));
});

test("two clients in a critical section are a violation", async () => {
  await assert.rejects(check(() => criticalSection(() => {}), { redis: true }), violation(/at most one live holder/));
});

test("calls in one process race with each other", async () => {
  await assert.rejects(check(addRacily, { redis: true, oneProcess: true }), violation(/serial order/));
  const { report } = await check(() => redis("incr", "n"), { redis: true, oneProcess: true });
  assert.equal(report.verdict, "proved");
});
