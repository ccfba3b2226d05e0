// How a client finds its way to the check, in an ES module.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import net from "node:net";
import test, { before, beforeEach, describe, it } from "node:test";
import { check } from "overtake-checker";
import { add, redis } from "../redis.js";
import { fixture, node } from "../run.js";

const isClient = "OVERTAKE_PROBLEM_FILE" in process.env;
// A refusal must not depend on the exit code of a client.
const lenient = { redis: true, mayFail: true };
const refusal = (message) => ({ name: "NotCheckable", message });

describe("a suite", () => {
  const seen = [];
  before(() => seen.push("before"));
  for (const secret of ["first", "second"]) {
    describe("of the same name", () => {
      let fromHook;
      it("reaches its own closure", async (t) => {
        await t.test("in a subtest", async () => {
          const client = () => assert.fail(`${seen} ${fromHook}`);
          await assert.rejects(check(client, { redis: true, clients: 1 }), new RegExp(`before\\s+${secret}`));
        });
      });
      beforeEach(() => (fromHook = secret));
    });
  }
});

test("a random id that the processes would not share is refused", async () => {
  const user = { name: "a", id: randomUUID() };
  const key = () => `${user.name}:${user.id}`;
  await assert.rejects(check(() => add(key()), lenient), refusal(/the variable `user.id` is "/));
  await assert.rejects(check(add, { ...lenient, args: [user.id] }), refusal(/argument 1 of add/));
});

test("another function is refused", async () => {
  await assert.rejects(check(isClient ? () => 1 : () => 2, lenient), refusal(/other functions/));
});

test("a check that a client does not reach is refused", async () => {
  if (!isClient) await assert.rejects(check(add, lenient), refusal(/did not reach/));
});

test("a write on the way to the check is refused", async () => {
  if (isClient) await redis("flushall");
  await assert.rejects(check(add, lenient), refusal(/sends FLUSHALL before.*`setup`/));
});

test("a forgotten `await` fails the test", async () => {
  const { exit, text } = await node([fixture("forgotten.js")]);
  assert.match(text, /write `await check/);
  assert.equal(exit, 1);
});

test("no client reaches a server that the test process is connected to, and both end", async (t) => {
  const received = [];
  const server = net.createServer((socket) => socket.on("data", (bytes) => received.push(`${bytes}`)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  let connections = 0;
  server.on("connection", () => connections++);
  const url = `redis://127.0.0.1:${server.address().port}`;
  const { exit, text } = await node([fixture("connected.js")], { REDIS_URL: url, OTHER_URL: url });
  assert.equal(exit, 0, text);
  assert.deepEqual({ connections, received }, { connections: 1, received: [] });
});
