// How often a check imports the application.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const path = require("node:path");
const { test } = require("node:test");
const { check } = require("overtake-checker");
const { drawTokens } = require("../stateful.js");

test("clients with their own random numbers and times are copies", async (t) => {
  const log = path.resolve("starts.log");
  t.after(() => fs.rmSync(log, { force: true }));
  const { text } = await check(drawTokens, { redis: true, without: "serial", threads: 1, env: { STARTS: log } });
  assert.equal(fs.readFileSync(log, "utf8"), "start\n".repeat(2));
  assert.match(text, /its\s+imports\s+have\s+read/);
});
