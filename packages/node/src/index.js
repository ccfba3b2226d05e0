// The public API, which index.d.ts documents.
"use strict";

const { call } = require("./call.js");
const { client, criticalSection, skip } = require("./client/marks.js");
const { effect } = require("./client/values.js");
const { Inconclusive, NotCheckable, OvertakeError, Violation } = require("./errors.js");
const { planOf } = require("./plan.js");

// A client loads the test file again. There, `check` runs one of its functions instead of a search.
/** @type {import("./types.js").Backend} */
const backend = client.backend ?? require("./search.js");

/**
 * @param {unknown} clients
 * @param {unknown} options
 */
async function check(clients, options) {
  return backend.run(planOf(clients, options));
}

/**
 * @param {unknown} trace
 * @param {unknown} clients
 * @param {unknown} options
 */
async function guard(trace, clients, options) {
  if (typeof trace !== "string" && !(trace instanceof URL)) {
    throw new TypeError("the first argument of `guard` must be the path of a trace");
  }
  return backend.run({ ...planOf(clients, options), trace });
}

module.exports = {
  call,
  check,
  criticalSection,
  effect,
  guard,
  skip,
  Inconclusive,
  NotCheckable,
  OvertakeError,
  Violation,
};
