// A stand-in for node:test that runs one test, with the suites and the hooks that lead to it.
"use strict";

const { AsyncLocalStorage } = require("node:async_hooks");
const assert = require("node:assert");
const Module = require("node:module");
const real = require("node:test");

/** A file, a suite or a test on the way to the check. */
class Scope {
  /** @type {Function[]} */
  before = [];
  /** @type {Function[]} */
  beforeEach = [];
  /** How many tests and suites with the name of the next step it has declared. */
  namesakes = 0;

  /** @param {Scope} [parent] */
  constructor(parent) {
    /** @type {Scope[]} */
    this.chain = [...(parent?.chain ?? []), this];
    this.depth = this.chain.length - 1;
  }
}

const root = new Scope();
/** @type {AsyncLocalStorage<Scope>} */
const scopes = new AsyncLocalStorage();
const current = () => scopes.getStore() ?? root;
const ignore = () => {};

/** @type {import("../types.js").Step[]} */
let steps = [];
/** @type {(error: unknown) => void} */
let onError = ignore;
let onMiss = ignore;

/**
 * Runs a test or a hook, which may take a callback as its second parameter.
 * @param {Function} fn
 * @param {object} context
 */
async function invoke(fn, context) {
  if (fn.length < 2) return fn.call(context, context);
  return new Promise((resolve, reject) => {
    fn.call(context, context, (/** @type {unknown} */ error) => (error ? reject(error) : resolve(undefined)));
  });
}

/**
 * @param {Scope} scope
 * @param {string} name
 */
function contextOf(scope, name) {
  return {
    name,
    fullName: steps.slice(0, scope.depth).map((step) => step.name).join(" > "),
    filePath: process.argv[1],
    signal: new AbortController().signal,
    assert,
    mock: real.mock,
    test: (/** @type {unknown[]} */ ...args) => declare(scope, false, args),
    before: (/** @type {Function} */ fn) => void scope.before.push(fn),
    beforeEach: (/** @type {Function} */ fn) => void scope.beforeEach.push(fn),
    ...Object.fromEntries("after afterEach diagnostic plan runOnly skip todo".split(" ").map((it) => [it, ignore])),
  };
}

/**
 * @param {Scope} parent
 * @param {boolean} isSuite
 * @param {any[]} args A name, options and a function, each of them optional.
 */
async function declare(parent, isSuite, args) {
  const options = args.find((arg) => typeof arg === "object" && arg !== null);
  const fn = args.find((arg) => typeof arg === "function") ?? options?.fn ?? ignore;
  const name = (typeof args[0] === "string" && args[0]) || options?.name || fn.name || "<anonymous>";
  const step = steps[parent.depth];
  if (step?.name !== name || parent.namesakes++ !== step.index) return;

  const scope = new Scope(parent);
  const context = contextOf(scope, name);
  try {
    if (isSuite) return await scopes.run(scope, () => fn.call(context, context));
    // Hooks may be declared after the test.
    await new Promise((resolve) => setImmediate(resolve));
    for (const { before } of parent.chain) for (const hook of before.splice(0)) await invoke(hook, context);
    for (const { beforeEach } of parent.chain) for (const hook of beforeEach) await invoke(hook, context);
    await scopes.run(scope, () => invoke(fn, context));
    if (scope.depth === steps.length) onMiss();
  } catch (error) {
    onError(error);
  }
}

/** @param {boolean} isSuite */
function declarer(isSuite) {
  const variant = () => (/** @type {unknown[]} */ ...args) => declare(current(), isSuite, args);
  return Object.assign(variant(), { only: variant(), skip: variant(), todo: variant(), expectFailure: variant() });
}

function standIn() {
  const [test, suite] = [declarer(false), declarer(true)];
  return Object.assign(test, { ...real }, { ...test }, {
    test,
    it: test,
    suite,
    describe: suite,
    before: (/** @type {Function} */ fn) => void current().before.push(fn),
    beforeEach: (/** @type {Function} */ fn) => void current().beforeEach.push(fn),
    after: ignore,
    afterEach: ignore,
  });
}

/** @param {object} exports */
function replaceBuiltin(exports) {
  const registerHooks = Reflect.get(Module, "registerHooks");
  if (!registerHooks) {
    const builtin = require(/** @type {string} */ ("internal/modules/helpers")).loadBuiltinModule("test");
    // Without its cached `module`, the next import builds one from the new exports.
    Object.assign(builtin, { exports, module: undefined });
    return;
  }
  Reflect.set(globalThis, Symbol.for("overtake.node:test"), exports);
  const source = `const standIn = globalThis[Symbol.for("overtake.node:test")];
    export default standIn;
    export const { ${Object.keys(exports)} } = standIn;`;
  const url = `data:text/javascript,${encodeURIComponent(source)}`;
  registerHooks({
    /** @type {(specifier: string, context: { conditions: string[] }, next: Function) => unknown} */
    resolve(specifier, context, next) {
      return specifier === "node:test" ? { url, shortCircuit: true } : next(specifier, context);
    },
  });
  const load = Reflect.get(Module, "_load");
  Reflect.set(Module, "_load", (/** @type {unknown[]} */ ...args) => {
    return args[0] === "node:test" ? exports : load.apply(Module, args);
  });
}

/** @type {import("../types.js").StandIn} */
module.exports = {
  load(job, crash, miss) {
    [steps, onError, onMiss] = [job.path, crash, miss];
    replaceBuiltin(standIn());
    Module.runMain();
  },
  isInTarget: () => current().depth === steps.length,
  // Following the context slows every promise down.
  arrive: () => scopes.disable(),
};
