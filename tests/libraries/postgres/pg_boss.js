// A worker of pg-boss, which stops after one second. The job inserts a row, so the check sees how often it has run.
const assert = require("node:assert/strict");
const { setTimeout: sleep } = require("node:timers/promises");
const PgBoss = require("pg-boss");

const boss = new PgBoss({ connectionString: process.env.DATABASE_URL, supervise: false, schedule: false });
boss.on("error", (error) => console.error(error.message));
const query = async (sql, values) => (await boss.getDb().executeSql(sql, values)).rows;

const roles = {
  async setup() {
    await query("CREATE TABLE sent (invoice int)");
    await boss.createQueue("send");
    await boss.send("send", { invoice: 1 });
  },
  async work() {
    await boss.work("send", ([job]) => query("INSERT INTO sent VALUES ($1)", [job.data.invoice]));
    await sleep(1000);
  },
  async "exactly-once"() {
    assert.deepEqual(await query("SELECT invoice FROM sent"), [{ invoice: 1 }]);
  },
  async "at-most-once"() {
    assert.ok((await query("SELECT invoice FROM sent")).length <= 1, "the job has run twice");
  },
  async "not-lost"() {
    const sent = await query("SELECT invoice FROM sent");
    const open = await query("SELECT id FROM pgboss.job WHERE state < 'completed'");
    assert.ok(sent.length + open.length > 0, "the job is closed and has not run");
  },
};

boss
  .start()
  .then(roles[process.argv[2]])
  .then(() => boss.stop());
