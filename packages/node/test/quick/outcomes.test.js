// Effects, notices, and checks that write nothing.
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { check, effect } = require("overtake-checker");
const { add, redis } = require("../redis.js");

const violation = (message) => ({ name: "Violation", message });

/** Calls `act` in each client that believes to be the first. */
async function once(act) {
  if (!(await redis("get", "done"))) {
    await redis("set", "done", 1);
    act();
  }
  return "ok";
}

test("an effect happens no more often than in a serial order", async () => {
  const charge = () => once(() => effect({ amount: 80 }));
  await assert.rejects(check(charge, { redis: true }), violation(/amount:\s+80/));
  await assert.rejects(check(charge, { oneProcess: true, redis: true }), violation(/amount:\s+80/));
});

test("an effect counts only in a client, and a pass says what ran", async () => {
  const opaque = () => effect(() => {});
  opaque();
  await assert.rejects(check(opaque, { redis: true }), { name: "NotCheckable", message: /an effect of a client/ });
  const { report, text } = await check(add, { invariant: () => add().then(opaque), redis: true });
  assert.deepEqual(report.tested.written, ["n"]);
  assert.match(text, /written +n\n/);
});

test("a notice is a warning of the process, and fails only if it is denied", async (t) => {
  const emitWarning = t.mock.method(process, "emitWarning", () => {});
  const mail = () => once(() => console.log("sent the mail"));
  const { traces } = await check(mail, { redis: true });
  await assert.rejects(check(mail, { denyNotices: true, redis: true }), violation(/sent the mail/));
  const [[message, { detail }]] = emitWarning.mock.calls.map((call) => call.arguments);
  assert.match(message, /sent the mail/);
  assert.ok(traces[0].endsWith(/trace: (.*)/.exec(detail)[1]));
});

test("a check that only reads needs its option", async () => {
  const read = () => redis("get", "n");
  await assert.rejects(check(read, { redis: true }), violation(/`readOnly:\s+true`/));
  await check(read, { readOnly: true, redis: true });
});
