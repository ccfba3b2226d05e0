// BullMQ's basic jobs against the empty Redis at REDIS_URL.
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { FlowProducer, Queue, QueueEvents, Worker } = require("bullmq");

const url = new URL(process.env.REDIS_URL);
const connection = { host: url.hostname, port: Number(url.port) };

function closing(t, resource) {
  t.after(() => resource.close());
  return resource;
}

// A queue named after the test, with ways to start a worker and to wait for a job's result.
function open(t) {
  const events = closing(t, new QueueEvents(t.name, { connection, lastEventId: "0" }));
  return {
    queue: closing(t, new Queue(t.name, { connection })),
    work: (processor) => closing(t, new Worker(t.name, processor, { connection })),
    result: (job) => job.waitUntilFinished(events),
  };
}

test("two workers process each job once", async (t) => {
  const { queue, work, result } = open(t);
  const seen = [];
  const double = async (job) => {
    seen.push(job.data.n);
    return 2 * job.data.n;
  };
  work(double);
  work(double);
  const jobs = await queue.addBulk([1, 2, 3, 4].map((n) => ({ name: "double", data: { n } })));
  assert.deepEqual(await Promise.all(jobs.map(result)), [2, 4, 6, 8]);
  assert.deepEqual(seen.sort(), [1, 2, 3, 4]);
  assert.equal(await queue.getCompletedCount(), 4);
});

test("priorities order jobs and ids deduplicate them", async (t) => {
  const { queue, work, result } = open(t);
  const last = await queue.add("low", {}, { priority: 9 });
  await queue.add("high", {}, { priority: 1, jobId: "once" });
  await queue.add("duplicate", {}, { priority: 1, jobId: "once" });
  const seen = [];
  work(async (job) => seen.push(job.name));
  await result(last);
  assert.deepEqual(seen, ["high", "low"]);
});

test("a delayed job is retried until it runs out of attempts", async (t) => {
  const { queue, work, result } = open(t);
  const job = await queue.add("flaky", {}, { delay: 20, attempts: 3, backoff: 10 });
  assert.equal(await job.getState(), "delayed");
  work(async ({ attemptsMade }) => {
    throw new Error(`attempt ${attemptsMade + 1}`);
  });
  await assert.rejects(result(job), /attempt 3/);
  assert.equal(await job.getState(), "failed");
});

test("a parent gets the results of its children", async (t) => {
  const { work, result } = open(t);
  const flows = closing(t, new FlowProducer({ connection }));
  const node = (n) => ({ name: "sum", queueName: t.name, data: { n } });
  const flow = await flows.add({ ...node(1), children: [node(2), node(3)] });
  work(async (job) => Object.values(await job.getChildrenValues()).reduce((sum, n) => sum + n, job.data.n));
  assert.equal(await result(flow.job), 6);
});
