const assert = require("node:assert/strict");
const { once } = require("node:events");
const net = require("node:net");
const { test } = require("node:test");
const { fixture, node, run } = require("../run.js");

test("the example fails at its own lines, and its fix passes", async () => {
  const { exit, text } = await node(["--test-reporter=tap", "example/shop.test.js"]);
  assert.match(text, /^not ok 1 - the last ticket is sold once$[^]*^ok 2 - /m);
  assert.match(text, /shop\.js:4\b[^]*shop\.js:6\b/);
  assert.equal(exit, 1);
});

test("a script needs no test runner", async () => {
  const { exit, text } = await node([fixture("script.mjs"), "3"]);
  assert.match(text, /^Violation\n[^]*3 clients/);
  assert.equal(exit, 0);
});

test("a library that reconnects forever does not keep the test process alive", async (t) => {
  const server = net.createServer((socket) => socket.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const env = { REDIS_URL: `redis://127.0.0.1:${server.address().port}` };
  const { exit, text } = await node([fixture("reconnecting.js")], env);
  assert.equal(exit, 0, text);
});

test("vitest with globals, threads and retries", async () => {
  const flags = ["--globals", "--pool=threads", "--retry=1", "--reporter=verbose"];
  const { exit, text } = await run("vitest", ["run", "--root", fixture("vitest"), ...flags]);
  assert.match(text, /× .*does not await[^]*write `await check/);
  assert.match(text, /✓ .*passes at the second try/);
  assert.match(text, /✓ .*shows the lines of the source/);
  assert.equal(exit, 1);
});
