// The entry point of each client, setup and invariant. Usage: node main.js JOB TEST_FILE ROLE [INDEX…]
//
// A function cannot be sent to another process with what it closes over. So this one loads the test file again, with a
// stand-in for the test runner that runs only the way to one call of `check`.
"use strict";

const fs = require("node:fs");
const path = require("node:path");
const errors = require("../errors.js");
const { difference, fingerprintOf } = require("../fingerprint.js");
const { watchConnections } = require("./connections.js");
const { errorLine, exit, fail, refuse } = require("./failure.js");
const { client } = require("./marks.js");
const { plannedOrder } = require("./order.js");
const { roles } = require("./roles.js");
const { watchImports } = require("./template.js");
const { watchTimers } = require("./timers.js");

const NOT_REACHED =
  "a client loaded the test file again, but did not reach this `check`; " +
  "the way to it must not depend on chance, on the environment or on other tests";

const [jobFile, testFile, role, ...indices] = process.argv.slice(2);
/** @type {import("../types.js").Job} */
const job = JSON.parse(fs.readFileSync(jobFile, "utf8"));
/** @type {import("../types.js").StandIn} */
const standIn = job.runner === "vitest" ? require("./vitest.js") : require("./node-test.js");

/** @type {"loading" | "running" | "ended"} */
let stage = "loading";
let checksSeen = 0;

const endImports = watchImports();
const releaseTimers = watchTimers();
const releaseConnections = watchConnections((request) => {
  if (stage !== "loading") return;
  refuse(
    `the test sends ${request} before it calls \`check\`. Each client loads the test file again, with its hooks, and ` +
      "would repeat that in the middle of the race. Create the initial data in `setup`; the servers start empty.",
  );
});

/** @returns {Promise<never>} */
const never = () => new Promise(() => {});

/** @param {import("../types.js").Plan} plan */
async function arrive(plan) {
  // A replay from the command line has no test process, and may well follow a fix.
  const differs = process.env.OVERTAKE_PROBLEM_FILE && difference(job.fingerprint, fingerprintOf(plan));
  if (differs) refuse(differs);
  stage = "running";
  standIn.arrive();
  endImports();
  const { groups, order } = plannedOrder(plan, indices.map(Number));
  await roles[role]({ ...plan, groups }, order, job.mayGiveUp).catch(fail);
  stage = "ended";
  releaseTimers();
  releaseConnections();
}

/** @param {import("../types.js").Outcome | null} outcome */
function repeat(outcome) {
  if (!outcome) return never();
  if ("pass" in outcome) return outcome.pass;
  const { name, message, ...details } = outcome.error;
  throw new (Reflect.get(errors, name) ?? Reflect.get(globalThis, name) ?? Error)(message, details);
}

client.backend = {
  async run(plan) {
    if (stage !== "loading") return never();
    if (!standIn.isInTarget()) refuse("`check` is also called on the way to this test; give that call its own test");
    const at = checksSeen++;
    if (at < job.earlier.length) return repeat(job.earlier[at]);
    void arrive(plan).catch(crash);
    // The rest of the test belongs to the test process.
    return never();
  },
};

/** @param {unknown} error */
function crash(error) {
  if (stage === "loading") {
    const where = error instanceof Error ? (error.stack?.match(/\n {4}at .*/g) ?? []).slice(0, 5).join("") : "";
    refuse(`a client loaded the test file again, and failed before it reached \`check\`: ${errorLine(error)}${where}`);
  }
  fail(error);
  exit();
}

process.on("uncaughtException", (error) => {
  // A handler of the application's own decides what happens.
  if (process.listenerCount("uncaughtException") === 1) crash(error);
});
process.on("beforeExit", (code) => {
  if (stage === "running") crash(new Error("the function never returned: it waits for something that cannot happen"));
  // `check` never returns in a client, and Node has an exit code of its own for a top-level `await` that is left over.
  if (stage === "ended") process.once("exit", () => exit(code));
});
process.on("exit", () => {
  if (stage === "loading") refuse(NOT_REACHED);
});

process.argv = [process.execPath, path.resolve(testFile), ...job.argv];
standIn.load(job, crash, () => stage === "loading" && refuse(NOT_REACHED));
