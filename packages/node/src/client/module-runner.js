// Runs the modules that Vite has transformed for the test process.
"use strict";

const { createRequire, isBuiltin } = require("node:module");
const path = require("node:path");
const { pathToFileURL } = require("node:url");
const vm = require("node:vm");
const { refuse } = require("./failure.js");
const { mapStackTraces } = require("./source-maps.js");

/**
 * As in vitest, the properties of a CommonJS module's exports are named exports.
 * @param {string} url
 * @param {any} namespace
 */
function withInterop(url, namespace) {
  if (url.endsWith(".mjs") || !("default" in namespace)) return namespace;
  const isCompiled = Object(namespace.default).__esModule;
  const named = isCompiled ? namespace.default : namespace;
  const main = isCompiled && "default" in named ? named.default : namespace.default;
  return new Proxy(Object.create(null), {
    get: (_target, key) => (key === "default" ? main : key === "then" ? undefined : (named[key] ?? main?.[key])),
    has: (_target, key) => key === "default" || key in named || key in Object(main),
    ownKeys: () => Object.keys(named),
    getOwnPropertyDescriptor: (_target, key) => ({ value: named[key], enumerable: true, configurable: true }),
  });
}

class ModuleRunner {
  /** @type {Map<string, { exports: object, done: Promise<unknown>, awaits: Set<string> }>} */
  started = new Map();
  /** @type {Map<string, () => unknown>} */
  mocks = new Map();

  /**
   * @param {import("../types.js").Modules["byId"]} byId
   * @param {(importer: string) => object} vitestFor
   */
  constructor(byId, vitestFor) {
    this.byId = byId;
    this.vitestFor = vitestFor;
    mapStackTraces(byId);
  }

  /**
   * @param {string} specifier
   * @param {string} importer
   */
  resolve(specifier, importer) {
    if (isBuiltin(specifier)) return specifier.replace(/^(node:)?/, "node:");
    const id = this.byId[importer].imports[specifier];
    return id ?? refuse(`${importer} imports "${specifier}", which is missing or is not written as a string literal`);
  }

  /**
   * @param {string} id
   * @param {Function} factory
   */
  mock(id, factory) {
    /** @type {Promise<unknown> | undefined} */
    let made;
    this.mocks.set(id, () => (made ??= Promise.resolve(factory(() => this.loadActual(id)))));
  }

  /**
   * @param {string} id
   * @param {string} [importer]
   */
  async load(id, importer) {
    if (id === "vitest") return this.vitestFor(importer ?? "");
    return this.mocks.get(id)?.() ?? this.loadActual(id, importer);
  }

  /**
   * @param {string} id
   * @param {string} [importer]
   */
  async loadActual(id, importer) {
    if (!(id in this.byId)) return withInterop(id, await import(id));
    let module = this.started.get(id);
    if (!module) {
      const exports = Object.create(null, { [Symbol.toStringTag]: { value: "Module" } });
      module = { exports, done: Promise.resolve().then(() => this.evaluate(id, exports)), awaits: new Set() };
      this.started.set(id, module);
    }
    // In a cycle, the importer gets the exports as they are so far.
    if (importer && this.waitsFor(id, importer)) return module.exports;
    const awaits = this.started.get(importer ?? "")?.awaits;
    awaits?.add(id);
    await module.done.finally(() => awaits?.delete(id));
    return module.exports;
  }

  /**
   * @param {string} id
   * @param {string} other
   * @returns {boolean}
   */
  waitsFor(id, other) {
    return id === other || [...(this.started.get(id)?.awaits ?? [])].some((next) => this.waitsFor(next, other));
  }

  /**
   * @param {string} id
   * @param {any} exports
   */
  evaluate(id, exports) {
    const filename = path.resolve(id.replace(/\?.*|\0/g, ""));
    const dirname = path.dirname(filename);
    /** @type {(name: string, get: () => unknown) => void} */
    const exportName = (name, get) => {
      Object.defineProperty(exports, name, { enumerable: true, configurable: true, get });
    };
    /** @param {any} source */
    const exportAll = (source) => {
      for (const name of Object.keys(Object(source))) {
        if (name !== "default" && !(name in exports)) exportName(name, () => source[name]);
      }
    };
    const load = async (/** @type {unknown} */ specifier) => this.load(this.resolve(String(specifier), id), id);
    const commonJs = { exports: {} };
    const untouched = commonJs.exports;
    const scope = {
      __vite_ssr_exports__: exports,
      __vite_ssr_exportName__: exportName,
      __vite_ssr_exportAll__: exportAll,
      __vite_ssr_import__: load,
      __vite_ssr_dynamic_import__: load,
      __vite_ssr_import_meta__: { url: pathToFileURL(filename).href, filename, dirname, env: process.env },
      __filename: filename,
      __dirname: dirname,
      module: commonJs,
      exports: commonJs.exports,
      require: createRequire(filename),
    };
    const head = `"use strict"; async (${Object.keys(scope)}) => {{`;
    const body = vm.runInThisContext(`${head}${this.byId[id].code}\n}}`, { filename: id, columnOffset: -head.length });
    return body(...Object.values(scope)).then(() => {
      if (commonJs.exports === untouched && Object.keys(untouched).length === 0) return;
      exportAll(commonJs.exports);
      exportName("default", () => commonJs.exports);
    });
  }
}

module.exports = { ModuleRunner };
