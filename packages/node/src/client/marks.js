// What a client tells the checker besides its result.
"use strict";

const { writeSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

/** The result of a call that has skipped or failed, among several in one process. No value has this text. */
const NO_RESULT = "<no result>";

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

module.exports = { NO_RESULT, Skipped, client, criticalSection, skip, tell };
