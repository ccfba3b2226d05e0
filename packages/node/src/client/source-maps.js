// Makes stack traces name the lines of the source instead of those of Vite's output. The binary reads them to show
// which line has sent a request.
"use strict";

const { SourceMap } = require("node:module");

/** @typedef {(error: Error, sites: NodeJS.CallSite[]) => unknown} Formatter */

/** @type {Formatter} */
const plainStack = (error, sites) => [Error.prototype.toString.call(error), ...sites].join("\n    at ");

/** @param {import("../types.js").Modules["byId"]} byId */
function mapStackTraces(byId) {
  /** @type {Map<string, SourceMap>} */
  const maps = new Map();

  /** @param {string} id */
  function mapOf(id) {
    const { map } = byId[id];
    if (map && !maps.has(id)) maps.set(id, new SourceMap(map));
    return maps.get(id);
  }

  /** @param {NodeJS.CallSite} site */
  function mapped(site) {
    const id = site.getFileName() ?? "";
    if (!Object.hasOwn(byId, id)) return site;
    const [line, column] = [site.getLineNumber() ?? 1, site.getColumnNumber() ?? 1];
    const entry = mapOf(id)?.findEntry(line - 1, column - 1);
    if (!entry || !("originalLine" in entry)) return site;
    const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(site));
    return /** @type {NodeJS.CallSite} */ ({
      ...Object.fromEntries(methods.map((name) => [name, () => Reflect.get(site, name).call(site)])),
      getLineNumber: () => entry.originalLine + 1,
      getColumnNumber: () => entry.originalColumn + 1,
      toString: () => `${site}`.replace(/:\d+:\d+(?=\)?$)/, `:${entry.originalLine + 1}:${entry.originalColumn + 1}`),
    });
  }

  /** @type {WeakSet<Formatter>} */
  const wrappers = new WeakSet();
  /** @param {Formatter | undefined} formatter */
  function wrapped(formatter) {
    if (formatter && wrappers.has(formatter)) return formatter;
    /** @type {Formatter} */
    const wrapper = (error, sites) => (formatter ?? plainStack)(error, sites.map(mapped));
    wrappers.add(wrapper);
    return wrapper;
  }

  // Whoever wants call sites sets a formatter of their own for a moment, so that one has to be wrapped too.
  let current = wrapped(Error.prepareStackTrace);
  Object.defineProperty(Error, "prepareStackTrace", {
    configurable: true,
    get: () => current,
    set(formatter) {
      current = wrapped(formatter);
    },
  });
}

module.exports = { mapStackTraces };
