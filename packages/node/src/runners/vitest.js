// Finds the test that calls `check` under vitest.
"use strict";

const { NotCheckable } = require("../errors.js");
const { transformedModules } = require("./vite-modules.js");

const VITEST_TIMEOUT_MS = 5_000;
const TIMEOUT_MS = 600_000;

/** The state of the worker, which each test file has anew. @returns {any} */
const worker = () => Reflect.get(globalThis, "__vitest_worker__");

// Few checks end within vitest's default. A test reads the setting when it is declared, which is after its imports.
if (worker().config.testTimeout === VITEST_TIMEOUT_MS) worker().config.testTimeout = TIMEOUT_MS;

/**
 * Each retry or repetition of a test counts its checks from the start.
 * @type {WeakMap<object, { attempt: string }>}
 */
const attempts = new WeakMap();

/** @type {import("../types.js").Runner["currentTest"]} */
function currentTest() {
  const state = worker();
  const task = state.current;
  if (task?.type !== "test") throw new NotCheckable("`check` was called outside a test; call it in `test` or `it`");
  const steps = [];
  for (let step = task; step !== task.file; step = step.suite ?? task.file) {
    if (step.concurrent) {
      throw new NotCheckable("vitest does not tell which concurrent test calls `check`; remove `concurrent`");
    }
    const { tasks } = step.suite ?? task.file;
    steps.unshift({ name: step.name, index: tasks.indexOf(step), siblings: tasks.length });
  }
  const attempt = `${task.result?.retryCount} ${task.result?.repeatCount}`;
  if (attempts.get(task)?.attempt !== attempt) attempts.set(task, { attempt });
  const file = task.file.filepath;
  const id = [task.file.projectName, steps.map(({ index }) => index)];
  return {
    key: attempts.get(task) ?? task,
    place: { runner: "vitest", file, path: steps, id, argv: [], nodeFlags: [] },
    modules: () => transformedModules(state, file),
    atEnd: (callback) => task.context.onTestFinished(() => callback(Boolean(task.context.signal?.aborted))),
  };
}

module.exports = { currentTest };
