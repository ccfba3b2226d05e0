// Graphile Worker's runOnce. The task inserts a row, so the check sees how often it has run.
const assert = require("node:assert/strict");
const { Client } = require("pg");
const { makeWorkerUtils, runOnce } = require("graphile-worker");

const connectionString = process.env.DATABASE_URL;

async function query(sql) {
  const client = new Client({ connectionString });
  await client.connect();
  const { rows } = await client.query(sql);
  await client.end();
  return rows;
}

const roles = {
  async setup() {
    await query("CREATE TABLE sent (invoice int)");
    const utils = await makeWorkerUtils({ connectionString });
    await utils.addJob("send", { invoice: 1 });
    await utils.release();
  },
  work() {
    const send = ({ invoice }, helpers) => helpers.query("INSERT INTO sent VALUES ($1)", [invoice]);
    return runOnce({ connectionString, taskList: { send } });
  },
  async "exactly-once"() {
    assert.deepEqual(await query("SELECT invoice FROM sent"), [{ invoice: 1 }]);
  },
  async "not-lost"() {
    const sent = await query("SELECT invoice FROM sent");
    const queued = await query("SELECT id FROM graphile_worker.jobs");
    assert.ok(sent.length + queued.length > 0, "the job is gone and has not run");
  },
};

roles[process.argv[2]]();
