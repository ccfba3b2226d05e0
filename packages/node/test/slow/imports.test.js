// Copies of an imported process must have the verdicts of full starts.
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { check } = require("overtake-checker");
const { assertIsNew, drawTokens, enterWithId, enterWithToken } = require("../stateful.js");

const ASSUMPTION = /its\s+imports\s+have\s+read/;
const options = { redis: true, without: "serial" };

for (const client of [enterWithToken, enterWithId, assertIsNew]) {
  test(`${client.name} has what its own imports have read`, async () => {
    assert.doesNotMatch((await check(client, options)).text, ASSUMPTION);
  });
}

test("a random choice in the imports prevents copies", async () => {
  assert.doesNotMatch((await check(drawTokens, { ...options, env: { CHOOSES: "1" } })).text, ASSUMPTION);
});
