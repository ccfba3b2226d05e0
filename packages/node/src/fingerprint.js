// Makes sure that a client, which loads the test file again, arrives at the same functions with the same data.
//
// An id that the test file draws at random is the usual difference: each process would work on a record of its own,
// and the check would pass.
"use strict";

const { createHash } = require("node:crypto");
const { dataIn, isPlain } = require("./value-text.js");

const SHOWN = 80;
/** Addresses of servers are meant to differ. */
const ADDRESS = /^"(rediss?|mongodb(\+srv)?|postgres(ql)?):\/\/|^"(localhost|127\.\d+\.\d+\.\d+)\b/;
const ADDRESS_VARIABLE = /^(REDIS_URLS?|MONGODB_URI|MEMCACHED|ZOOKEEPER|DATABASE_URL|PG[A-Z]+)$/;
/** A variable in source code, with the first property that is read from it. */
const REFERENCE = /(?<![\w$]|[^.]\.)[A-Za-z_$][\w$]*(\.[\w$]+)?/g;
/** Vite turns an imported variable into a property of one of these. */
const VITE_IMPORT = /^__vi(te_ssr)?_import_\d+__$/;
/** What a test runner or a module loader provides, and its stand-in provides differently. */
const NOT_DATA = /^(__vi(te_ssr)?_.*|module|exports|vi)$/;

/**
 * What a reference reads. Of a record, that is only one property, since a module's other exports may well differ.
 * @param {any} value
 * @param {string} name
 * @param {string} [key]
 * @returns {[string, unknown]}
 */
function referent(value, name, key) {
  if (!key || typeof value !== "object" || value === null || !(key in value)) return [name, value];
  if (VITE_IMPORT.test(name)) return [key, value[key]];
  return isPlain(value) && Object.hasOwn(value, key) ? [`${name}.${key}`, value[key]] : [name, value];
}

/** @param {string} text */
const hash = (text) => createHash("sha256").update(text).digest("hex").slice(0, 16);

/**
 * The variables of enclosing scopes that some functions name, also through helpers in the same file.
 * @param {Function[]} functions
 * @returns {[string, unknown][]}
 */
function captured(functions) {
  if (!process.features.inspector) return [];
  const session = new (require("node:inspector").Session)();
  /**
   * A session in its own thread answers at once.
   * @param {string} method
   * @param {object} parameters
   * @returns {any}
   */
  const ask = (method, parameters) => {
    let answer;
    session.post(method, parameters, (error, value) => (answer = error ?? value));
    if (/** @type {unknown} */ (answer) instanceof Error) throw answer;
    return answer;
  };
  /** @type {{ fn?: Function, scopes?: { description: string, object: Record<string, unknown> }[] }} */
  const exchange = {};
  const EXCHANGE = "__overtake_exchange__";
  Reflect.set(globalThis, EXCHANGE, exchange);
  session.connect();

  /** @param {Function} fn */
  function inspected(fn) {
    Object.assign(exchange, { fn, scopes: [] });
    const { objectId } = ask("Runtime.evaluate", { expression: `globalThis.${EXCHANGE}?.fn` }).result;
    const properties = objectId && ask("Runtime.getProperties", { objectId, ownProperties: true });
    /** @type {{ name: string, value: any }[]} */
    const slots = properties?.internalProperties ?? [];
    const scopes = slots.find(({ name }) => name === "[[Scopes]]");
    const location = slots.find(({ name }) => name === "[[FunctionLocation]]");
    const functionDeclaration = `function () { ${EXCHANGE}.scopes = this; }`;
    if (scopes) ask("Runtime.callFunctionOn", { objectId: scopes.value.objectId, functionDeclaration });
    const own = Array.from(exchange.scopes ?? []).filter(({ description }) => description !== "Global");
    return { script: location?.value.value.scriptId, scopes: own.map(({ object }) => object) };
  }

  /** @type {[string, unknown][]} */
  const variables = [];
  const seen = new Set();
  /**
   * @param {Function} fn
   * @param {string} [within]
   */
  function visit(fn, within) {
    if (seen.has(fn)) return;
    seen.add(fn);
    const { script, scopes } = inspected(fn);
    if (within && script !== within) return;
    for (const reference of new Set(sourceOf(fn).match(REFERENCE))) {
      const [variable, key] = reference.split(".");
      const scope = scopes.find((it) => Object.hasOwn(it, variable));
      if (!scope) continue;
      const [name, value] = referent(scope[variable], variable, key);
      if (typeof value === "function") visit(value, script);
      else if (!NOT_DATA.test(name)) variables.push([name, value]);
    }
  }

  try {
    for (const fn of functions) visit(fn);
    return variables;
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, EXCHANGE);
  }
}

/** @param {Function} fn */
const sourceOf = (fn) => Function.prototype.toString.call(fn);

/** @param {string} text */
function hasAddress(text) {
  const own = Object.entries(process.env).filter(([name]) => ADDRESS_VARIABLE.test(name));
  const words = text.match(/"[^"]*"|^\d+$/g) ?? [];
  return words.some((word) => ADDRESS.test(word) || own.some(([, value]) => word.replaceAll('"', "") === value));
}

/**
 * @param {import("./types.js").Plan} plan
 * @returns {import("./types.js").Fingerprint}
 */
function fingerprintOf({ groups, workers, setup, invariant }) {
  const calls = [...groups.map(({ call }) => call), ...workers, setup, invariant].filter((call) => call !== undefined);
  const shape = [groups.map(({ count }) => count), Boolean(setup), calls.map(({ fn }) => sourceOf(fn))];
  const values = [
    ...calls.flatMap(({ fn, args }) => {
      return args.map((value, at) => ({ what: `argument ${at + 1} of ${fn.name || "a function"}`, value }));
    }),
    ...captured(calls.map(({ fn }) => fn)).map(([name, value]) => ({ what: `the variable \`${name}\``, value })),
  ];
  return {
    functions: hash(JSON.stringify(shape)),
    values: values.map(({ what, value }) => {
      const text = dataIn(value);
      return { what, hash: hasAddress(text) ? null : hash(text), text };
    }),
  };
}

/**
 * What differs between the test process and this one, if anything.
 * @param {import("./types.js").Fingerprint} expected
 * @param {import("./types.js").Fingerprint} actual
 */
function difference(expected, actual) {
  if (expected.functions !== actual.functions) {
    return (
      "the test gives `check` other functions in a client than in the test process; " +
      "what it checks must not depend on chance, on the environment or on other tests"
    );
  }
  const left = [...expected.values];
  for (const { what, hash, text = "" } of actual.values) {
    const at = left.findIndex((value) => value.what === what);
    const other = at < 0 ? null : left.splice(at, 1)[0].hash;
    if (hash === null || other === null || hash === other) continue;
    return (
      `${what} is ${text.length > SHOWN ? `${text.slice(0, SHOWN)}…` : text} in a client, but has another value in ` +
      "the test process. Each client, the setup and the invariant load the test file again, so they share no value " +
      "that comes from chance, the clock or another test. Use a constant, or compute it inside the function."
    );
  }
  return undefined;
}

/**
 * The fingerprint without its texts. The job's file may be uploaded, and a value may be a password.
 * @param {import("./types.js").Fingerprint} fingerprint
 * @returns {import("./types.js").Fingerprint}
 */
const hashesOf = ({ functions, values }) => ({ functions, values: values.map(({ what, hash }) => ({ what, hash })) });

module.exports = { difference, fingerprintOf, hashesOf };
