// vitest's `expect` and `vi` in a client. They load on first use, because most clients need neither.
"use strict";

const { createRequire } = require("node:module");
const { refuse } = require("./failure.js");

/** @type {any} */
let vitest;

/** The real module. Its assertions and spies work without a test runner. */
function real() {
  if (!vitest) {
    // vitest 3 reads the state of its worker when it is loaded.
    const worker = { config: {}, environment: { name: "node" }, filepath: process.argv[1] };
    Reflect.set(globalThis, "__vitest_worker__", worker);
    const require = createRequire(process.argv[1]);
    vitest = require(require.resolve("vitest/package.json").replace(/package\.json$/, "dist/index.js"));
  }
  return vitest;
}

/** @param {string} name */
const lazy = (name) =>
  new Proxy(() => {}, {
    apply: (_target, _self, args) => real()[name](...args),
    // A soft assertion reports to the test runner, so nobody would see it fail.
    get: (_target, key) => (key === "soft" ? real()[name] : real()[name][key]),
  });

const SPIES = /^(fn|spyOn|mocked|mockObject|isMockFunction|(clear|reset|restore)AllMocks|stubGlobal|waitFor)$/;
const WITHOUT_EFFECT = /^(setConfig|resetConfig|useRealTimers|unstubAllEnvs|unstubAllGlobals)$/;

/**
 * @param {import("./module-runner.js").ModuleRunner} runner
 * @param {string} importer The module that uses them, against which `vi.mock` resolves its path.
 */
function utilities(runner, importer) {
  /** @type {(specifier: string, factory: unknown) => void} */
  const mock = (specifier, factory) => {
    if (typeof factory !== "function") refuse(`\`vi.mock("${specifier}")\` needs a factory in a file with \`check\``);
    runner.mock(runner.resolve(specifier, importer), factory);
  };
  /** @type {Record<string, Function>} */
  const own = {
    mock,
    doMock: mock,
    hoisted: (/** @type {Function} */ factory) => factory(),
    importActual: (/** @type {string} */ specifier) => runner.loadActual(runner.resolve(specifier, importer)),
    stubEnv(/** @type {string} */ name, /** @type {string | undefined} */ value) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    },
  };
  const vi = new Proxy(own, {
    get(_target, key) {
      if (typeof key !== "string" || key in own || key === "then") return Reflect.get(own, key);
      if (SPIES.test(key)) return real().vi[key];
      return WITHOUT_EFFECT.test(key) ? () => {} : () => refuse(`\`vi.${key}\` is not available in a client`);
    },
  });
  const inject = () => refuse("`inject` is not available in a client; pass the value in the option `env`");
  const expectTypeOf = lazy("expectTypeOf");
  return { vi, vitest: vi, inject, expect: lazy("expect"), assert: lazy("assert"), expectTypeOf, assertType() {} };
}

module.exports = { utilities };
