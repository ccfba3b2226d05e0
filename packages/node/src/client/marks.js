// What a client tells the checker besides its result.
"use strict";

const { writeFileSync, writeSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

/** The state of this process as a client. */
const client = {
  /** @type {import("../types.js").Backend | undefined} */
  backend: undefined,
  /** Whether marks count: they do not in the test process, the setup and the invariant. */
  isRunning: false,
};

/**
 * Writes past `process.stdout`, which a test may have replaced.
 * @param {string} directive
 */
function tell(directive) {
  const line = Buffer.from(`overtake: ${directive}\n`);
  for (let written = 0; written < line.length; ) written += writeSync(1, line, written);
}

/**
 * Lets the test process know that some call has ended in this way, in any run.
 * @param {import("../types.js").Note} ending
 */
function note(ending) {
  const file = process.env.OVERTAKE_PROBLEM_FILE;
  if (file) writeFileSync(`${file}.${ending}`, "");
}

class Skipped extends Error {}

/** @returns {never} */
function skip() {
  if (!client.isRunning) throw new Error("`skip()` is for the clients of a check");
  throw new Skipped("`skip()` ends a client by throwing, so call it where the client's function awaits it");
}

/**
 * @template T
 * @param {() => T} callback
 * @returns {Promise<Awaited<T>>}
 */
async function criticalSection(callback) {
  if (typeof callback !== "function") throw new TypeError("`criticalSection` takes a function");
  if (!client.isRunning) return await callback();
  tell("mark holds");
  try {
    return await callback();
  } finally {
    // The binary sees a mark only while the client waits, and the callback may never do so.
    await sleep(1);
    tell("unmark holds");
  }
}

module.exports = { Skipped, client, criticalSection, note, skip, tell };
