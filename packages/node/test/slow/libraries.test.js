// Real libraries, whose connections stay open and whose timers keep running when a client's function returns.
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { check } = require("overtake-checker");

const lostUpdate = { name: "Violation", message: /serial order/ };

test("Express with supertest and Mongoose", async () => {
  const request = require("supertest");
  const { Account, app, connect } = require("../fixtures/bank.js");
  const setup = () => connect().then(() => Account.create({ name: "a", balance: 100 }));
  const post = async (path) => {
    await connect();
    const { status, body } = await request(app).post(path);
    return { status, body };
  };
  await assert.rejects(check(post, { args: ["/racy"], setup, mongodb: true }), lostUpdate);
  await assert.rejects(check(post, { args: ["/racy"], setup, mongodb: true, oneProcess: true }), lostUpdate);
  const { report } = await check(post, { args: ["/atomic"], setup, mongodb: true });
  assert.equal(report.verdict, "proved");
});

test("documents with generated ids and dates are results", async () => {
  const { Account, connect } = require("../fixtures/bank.js");
  const open = () => connect().then(() => Account.create({ name: "a", opened: new Date() }));
  assert.equal((await check(open, { mongodb: true })).report.verdict, "proved");
});

test("a pool of pg", async () => {
  const pool = new (require("pg").Pool)();
  const setup = () => pool.query("create table counter as select 0 as n");
  async function addRacily() {
    const { rows } = await pool.query("select n from counter");
    await pool.query("update counter set n = $1", [rows[0].n + 1]);
  }
  await assert.rejects(check(addRacily, { setup, postgres: true }), lostUpdate);
  const add = () => void pool.query("update counter set n = n + 1");
  const invariant = async () => assert.deepEqual((await pool.query("select n from counter")).rows, [{ n: 2 }]);
  assert.equal((await check(add, { setup, invariant, postgres: true })).report.verdict, "proved");
});

test("ioredis sends what it has queued while it connects", async () => {
  const connect = () => new (require("ioredis"))(process.env.REDIS_URL);
  const invariant = async () => (await connect().get("n")) === "2";
  assert.equal((await check(() => void connect().incr("n"), { invariant, redis: true })).report.verdict, "proved");
});
