// A stand-in for vitest that runs one test, with the suites and the hooks that lead to it.
"use strict";

const { refuse } = require("./failure.js");
const { ModuleRunner } = require("./module-runner.js");
const { utilities } = require("./vitest-utilities.js");

/** @typedef {{ name?: string, body?: Function, unsupported?: string }} Task A generated task has no name here. */
/** @typedef {{ tasks: Task[], beforeAll: Function[], beforeEach: Function[], unsupported?: string }} Suite */

const MODIFIERS = ["concurrent", "sequential", "shuffle", "skip", "only", "todo", "fails"];
const ignore = () => {};

/** @returns {Suite} */
const newSuite = () => ({ tasks: [], beforeAll: [], beforeEach: [] });
let collecting = newSuite();
let isInTest = false;

/**
 * The cases of `each` and `for`, which may be a table in a template string.
 * @param {any} cases
 * @param {unknown[]} cells
 * @returns {unknown[]}
 */
function rowsOf(cases, cells) {
  if (cells.length === 0) return cases;
  const columns = cases.join("").replace(/\s/g, "").split("|");
  return Array.from({ length: Math.floor(cells.length / columns.length) }, (_, row) => {
    return Object.fromEntries(columns.map((/** @type {string} */ name, /** @type {number} */ at) => {
      return [name, cells[row * columns.length + at]];
    }));
  });
}

/**
 * `test` or `describe`. Modifiers make no difference, because the test process has chosen what runs.
 * @param {string} [unsupported]
 * @returns {Function}
 */
function declarer(unsupported) {
  /** @param {unknown[]} args */
  const bodyIn = (args) => /** @type {Function | undefined} */ (args.find((arg) => typeof arg === "function"));
  /** @type {(name: unknown, ...args: unknown[]) => void} */
  const declare = (name, ...args) => {
    collecting.tasks.push({ name: typeof name === "string" ? name : undefined, body: bodyIn(args), unsupported });
  };
  /** @param {(rows: unknown[], row: any, context: unknown) => unknown[]} argumentsOf */
  const generator = (argumentsOf) => (/** @type {unknown} */ cases, /** @type {unknown[]} */ ...cells) => {
    const rows = rowsOf(cases, cells);
    return (/** @type {unknown} */ _name, /** @type {unknown[]} */ ...args) => {
      for (const row of rows) {
        declare(undefined, (/** @type {unknown} */ context) => bodyIn(args)?.(...argumentsOf(rows, row, context)));
      }
    };
  };
  return Object.assign(declare, Object.fromEntries(MODIFIERS.map((modifier) => [modifier, declare])), hooks, {
    each: generator((rows, row) => (rows.every(Array.isArray) ? row : [row])),
    for: generator((_rows, row, context) => [row, context]),
    skipIf: () => declare,
    runIf: () => declare,
    extend: () => declarer("fixtures from `test.extend`"),
    scoped: ignore,
    override: ignore,
  });
}

const hooks = {
  beforeAll: (/** @type {Function} */ hook) => void collecting.beforeAll.push(hook),
  beforeEach: (/** @type {Function} */ hook) => void collecting.beforeEach.push(hook),
  afterAll: ignore,
  afterEach: ignore,
  aroundAll: () => void (collecting.unsupported = "`aroundAll`"),
  aroundEach: () => void (collecting.unsupported = "`aroundEach`"),
};

/**
 * @param {import("../types.js").Job} job
 * @param {() => void} miss
 */
async function run({ modules, path }, miss) {
  if (!modules) throw new Error("the job has no modules");
  const [test, suite] = [declarer(), declarer()];
  const api = { ...hooks, test, it: test, suite, describe: suite, onTestFinished: ignore, onTestFailed: ignore };
  /** @type {(importer: string) => Record<string, any>} */
  const vitestFor = (importer) => ({ ...api, ...utilities(runner, importer) });
  const runner = new ModuleRunner(modules.byId, vitestFor);
  for (const entry of modules.entries) {
    if (modules.hasGlobals) Object.assign(globalThis, vitestFor(entry));
    await runner.load(entry);
  }

  const suites = [];
  /** @type {Task} */
  let task = {};
  for (const { name, index, siblings } of path) {
    if (task.body) {
      collecting = newSuite();
      await task.body(test);
    }
    suites.push(collecting);
    task = collecting.tasks[index];
    if (collecting.tasks.length !== siblings || (task.name ?? name) !== name || !task.body) return miss();
    const unsupported = task.unsupported ?? collecting.unsupported;
    if (unsupported) refuse(`a test that calls \`check\` cannot use ${unsupported}; use \`beforeEach\``);
  }

  const context = {
    ...vitestFor(modules.entries[modules.entries.length - 1]),
    task: { name: path[path.length - 1].name, meta: {} },
    signal: new AbortController().signal,
    skip: ignore,
    annotate: ignore,
  };
  for (const hook of suites.flatMap(({ beforeAll }) => beforeAll)) await hook({});
  isInTest = true;
  for (const hook of suites.flatMap(({ beforeEach }) => beforeEach)) await hook(context);
  await task.body?.(context);
  miss();
}

/** @type {import("../types.js").StandIn} */
module.exports = {
  load: (job, crash, miss) => void run(job, miss).catch(crash),
  isInTarget: () => isInTest,
  arrive: ignore,
};
