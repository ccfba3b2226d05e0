const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");
const { test } = require("node:test");
const { NotCheckable, OvertakeError, call, check, guard, skip } = require("overtake-checker");
const { node } = require("../run.js");

const source = path.dirname(require.resolve("overtake-checker"));
const { OPTIONS } = require(`${source}/options.js`);
const idle = () => {};

test("every flag of `run` is an option", () => {
  const help = execFileSync(process.env.OVERTAKE_BINARY, ["run", "--help"], { encoding: "utf8" });
  const flags = [...help.matchAll(/^ {2,6}(?:-\w, )?--([\w-]+)/gm)].map(([, flag]) => flag);
  assert.ok(flags.includes("key-expiries") && flags.includes("verbose"));
  // The package writes the configuration and reads the JSON itself.
  const wanted = flags.filter((flag) => !["help", "config", "json-to"].includes(flag));
  const renamed = { check: "invariant", serial: "oneProcess" };
  const camelCase = (flag) => flag.replace(/-(.)/g, (_, letter) => letter.toUpperCase());
  const names = wanted.map((flag) => renamed[flag] ?? camelCase(flag));
  // No command can suffer these faults, so the help omits them.
  const hidden = ["redeliveries", "resyncs"];
  assert.deepEqual(Object.keys(OPTIONS).sort(), [...names, ...hidden, "args", "env"].sort());
});

test("every option has a type", () => {
  const types = fs.readFileSync(`${source}/index.d.ts`, "utf8");
  assert.deepEqual(Object.keys(OPTIONS).filter((name) => !types.includes(` ${name}?: `)), []);
});

test("bad input is named", async () => {
  const cases = [
    [idle, {}, /there is no server/],
    [idle, { redis: true, "key-expiries": 1 }, /did you mean `keyExpiries`/],
    [idle, { redis: true, check: idle }, /did you mean `invariant`/],
    [idle, { redis: true, clients: 0 }, /`clients` must be a whole number above 0, not 0/],
    [idle, { redis: true, longestPause: 500 }, /`longestPause` must be a time with a unit/],
    [idle, { redis: true, setup: Promise.resolve() }, /`setup` must be a function/],
    [idle, 2, /the options must be an object/],
    [Promise.resolve(), { redis: true }, /not a promise; write `call/],
    [function* steps() {}, { redis: true }, /generator/],
    [[], { redis: true }, /empty/],
    [[idle, "idle"], { redis: true }, /client 2 must be a function/],
    [[idle, idle], { redis: true, clients: 3 }, /`clients` is 3, but the list has 2/],
    [call(idle, 1), { redis: true, args: [2] }, /not in both/],
  ];
  for (const [clients, options, message] of cases) {
    await assert.rejects(check(clients, options), { name: "TypeError", message });
  }
  const six = [1, 2, 3, 4, 5, 6].map((n) => call(idle, n));
  await assert.rejects(check(six, { redis: true, oneProcess: true }), { name: "RangeError", message: /120/ });
  await assert.rejects(guard(idle, { redis: true }), /path of a trace/);
  await assert.rejects(guard("missing.trace", idle, { redis: true }), /cannot read the trace/);
  await assert.rejects(guard(__filename, idle, { redis: true }), /is not a trace/);
  assert.throws(skip, /for the clients of a check/);
});

test("what the binary rejects is no verdict", async () => {
  await assert.rejects(check(idle, { redis: true, without: "nothing" }), (error) => {
    assert.match(error.message, /nothing/);
    return error.constructor === OvertakeError;
  });
});

test("another platform is told what is needed", async (t) => {
  const original = Object.getOwnPropertyDescriptor(process, "platform");
  Object.defineProperty(process, "platform", { value: "darwin" });
  t.after(() => Object.defineProperty(process, "platform", original));
  const error = await check(idle, { redis: true }).catch((error) => error);
  assert.ok(error instanceof NotCheckable);
  assert.match(error.message, /needs Linux on x86-64 with glibc, but this is darwin/);
});

test("the command runs the binary, or says how to get one", async () => {
  const command = `${source}/../bin/overtake.js`;
  assert.match((await node([command, "--version"])).text, /^overtake \d/);
  assert.equal((await node([command, "--no-such-flag"])).exit, 2);
  assert.match((await node([command], { OVERTAKE_BINARY: "" })).text, /no binary.*packages\/build/);
  assert.match((await node([command], { OVERTAKE_BINARY: "missing" })).text, /missing, which is not a file/);
});
