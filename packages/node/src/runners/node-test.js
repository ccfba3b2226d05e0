// Finds the test that calls `check` under node:test, or in a script without a test runner.
//
// node:test has no API for the current test, but runs each one as an async resource of the type "Test".
"use strict";

const { createHook, executionAsyncResource } = require("node:async_hooks");
const path = require("node:path");
const { NotCheckable } = require("../errors.js");
const { exitWhen } = require("./leftovers.js");

/**
 * The fields of node:test's class that are used here.
 * @typedef {object} NodeTest
 * @property {string} name
 * @property {NodeTest | null} parent
 * @property {NodeTest[]} subtests
 * @property {string} [entryFile]
 * @property {string} [hookType]
 * @property {string} [reportedType]
 * @property {bigint | null} endTime
 * @property {{ failureType?: string } | null} error
 * @property {{ after: NodeTest[] }} hooks
 * @property {(kind: string, fn: () => void, options: object) => void} createHook
 */

/** @type {WeakMap<object, NodeTest>} */
const owners = new WeakMap();
/** @type {NodeTest | undefined} */
let root;

/** @returns {NodeTest | undefined} */
function owner() {
  const resource = /** @type {NodeTest} */ (executionAsyncResource());
  // A test that was declared before this module was loaded has not been seen by the hook.
  return owners.get(resource) ?? ("subtests" in resource && "createHook" in resource ? resource : undefined);
}

createHook({
  init(_id, type, _trigger, resource) {
    const test = type === "Test" ? /** @type {NodeTest} */ (resource) : owner();
    if (test) owners.set(resource, test);
  },
}).enable();

/** @param {NodeTest | undefined} test */
function entryFile(test) {
  const entry = test?.entryFile ?? process.argv[1];
  if (!entry || "JEST_WORKER_ID" in process.env || entry.split(path.sep).includes("node_modules")) {
    throw new NotCheckable("a client cannot load this test again; call `check` under node:test, vitest or `node FILE`");
  }
  return require.resolve(path.resolve(entry));
}

/** @type {import("../types.js").Runner["currentTest"]} */
function currentTest() {
  const test = owner();
  if (test?.hookType || test?.reportedType === "suite") {
    throw new NotCheckable("`check` was called in a hook or directly in `describe`; call it in a test");
  }
  const steps = [];
  let top = test;
  for (let step = test; step?.parent; step = step.parent) {
    const { name } = step;
    steps.unshift({ name, index: step.parent.subtests.filter((other) => other.name === name).indexOf(step) });
    top = step;
  }
  if (!root && top?.parent) {
    const { subtests, hooks } = (root = top.parent);
    exitWhen(() => [...subtests, ...hooks.after].every(({ endTime }) => endTime));
  }
  return {
    key: test ?? process,
    place: {
      runner: "node:test",
      file: entryFile(top),
      path: steps,
      id: steps,
      argv: process.argv.slice(2),
      nodeFlags: process.execArgv,
    },
    atEnd(callback) {
      const options = { parent: test, hookType: "after" };
      test?.createHook("after", () => callback(test.error?.failureType === "testTimeoutFailure"), options);
    },
  };
}

module.exports = { currentTest };
