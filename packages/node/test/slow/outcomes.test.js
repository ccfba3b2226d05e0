const assert = require("node:assert/strict");
const fs = require("node:fs");
const { test } = require("node:test");
const { Inconclusive, NotCheckable, Violation } = require("overtake-checker");
const { call, check, criticalSection, guard, skip } = require("overtake-checker");
const { add, addRacily, redis } = require("../redis.js");
const { run } = require("../run.js");

const passes = async (clients, options) => {
  assert.equal((await check(clients, { redis: true, ...options })).report.verdict, "proved");
};

const locked = (giveUp, ...expiry) => async () => {
  if (!(await redis("set", "lock", 1, "nx", ...expiry))) return giveUp();
  await criticalSection(addRacily);
  await redis("del", "lock");
};

test("a warning fails unless it is allowed", async () => {
  const client = locked(() => {});
  await assert.rejects(check(client, { redis: true }), Violation);
  const { report, traces } = await check(client, { redis: true, denyWarnings: false });
  assert.equal(report.warnings[0].kind, "left-out");
  assert.ok(fs.existsSync(traces[0]));
});

test("a fault is an option", async () => {
  await assert.rejects(check(locked(skip, "ex", 30), { redis: true, keyExpiries: 1 }), Violation);
});

test("a limit is inconclusive", async () => {
  await assert.rejects(check(add, { redis: true, clients: 6, time: "1ms" }), Inconclusive);
});

test("a result that cannot be compared is not checkable", async () => {
  await assert.rejects(check(() => ({ later: add() }), { redis: true }), { name: "NotCheckable", message: /awaited/ });
});

test("a function that never returns is no pass", async () => {
  await assert.rejects(check(() => new Promise(() => {}), { redis: true }), /never\s+returned/);
});

test("an exception in a callback fails the client", async () => {
  const client = () => void add().then(() => assert.fail("too late"));
  await assert.rejects(check(client, { redis: true }), { name: "Violation", message: /too\s+late/ });
});

test("an interval and a server do not keep a client alive", async () => {
  await passes(() => {
    setInterval(() => {}, 50);
    require("node:net").createServer().listen(0, "127.0.0.1");
    return add();
  });
});

test("different calls in one process have each serial order", async () => {
  const write = (value) => redis("getset", "n", value);
  const late = async (value) => redis("ping").then(() => write(value));
  await passes([call(late, "a"), call(write, "b")], { oneProcess: true });
});

test("calls in one process differ from a serial order in their results alone", async () => {
  const client = async () => ((await redis("set", "lock", 1, "nx")) ? redis("del", "lock") : "busy");
  await assert.rejects(check(client, { redis: true, oneProcess: true }), { name: "Violation", message: /busy/ });
});

test("calls in one process may skip, and fail only with `mayFail`", async () => {
  await passes(locked(skip), { oneProcess: true });
  const client = locked(() => assert.fail("busy"));
  await assert.rejects(check(client, { redis: true, oneProcess: true }), { name: "Violation", message: /busy/ });
  await passes(client, { oneProcess: true, mayFail: true });
  const broken = () => add().then(assert.fail);
  await assert.rejects(check(broken, { redis: true, oneProcess: true, mayFail: true }), NotCheckable);
});

const sellTheLast = async () => void ((await redis("get", "sold")) ? skip() : await redis("set", "sold", 1));

test("a success is not matched with a skip, even in a guard", async () => {
  const error = await check(sellTheLast, { redis: true }).catch((error) => error);
  assert.match(error.message, /both clients returned '<succeeded>'/);
  await assert.rejects(guard(error.traces[0], sellTheLast, { redis: true }), Violation);
});

test("a client that gives up under contention may fail, and a lost update has no results", async () => {
  await passes(locked(() => assert.fail("busy")), { mayFail: true });
  await assert.rejects(check(addRacily, { redis: true, mayFail: true }), /no serial order leaves this data/);
});

test("the headline says how the calls of one process have ended", async () => {
  const headline = /the calls returned '<succeeded>; <succeeded>'.*<skipped>/s;
  await assert.rejects(check(sellTheLast, { redis: true, oneProcess: true }), headline);
});

test("random words in results do not decide their order", async () => {
  const id = () => require("node:crypto").randomBytes(9).toString("base64url");
  const ticket = async () => ({ id: id(), seat: `seat-number-${await redis("incr", "n")}` });
  await passes(ticket, { oneProcess: true, clients: 3 });
});

test("checks of one test run at the same time, each in its own folder", async () => {
  const [bug, fix] = await Promise.allSettled([addRacily, add].map((client) => check(client, { redis: true })));
  assert.deepEqual([bug.reason.name, fix.value.report.verdict], ["Violation", "proved"]);
});

test("output goes where the options say", async () => {
  const [out, junit, save] = ["findings/other", "findings/other/junit.xml", "findings/other/saved.toml"];
  const name = '-a "name" \\ of\nits own';
  const error = await check(addRacily, { redis: true, name, out, junit, save, json: true }).catch((error) => error);
  assert.equal(JSON.parse(error.message).scenarios[0].name, '-a "name" \\ of its own');
  assert.match(error.traces[0], /\/findings\/other\//);
  assert.match(fs.readFileSync(junit, "utf8"), /<failure/);
  assert.equal((await run(process.env.OVERTAKE_BINARY, ["--config", save, "replay", error.traces[0]])).exit, 0);
});
