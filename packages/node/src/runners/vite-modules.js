// Collects the modules of a test as Vite has transformed them. A client cannot run Vite's compilers itself.
"use strict";

const fs = require("node:fs");
const path = require("node:path");
const { isBuiltin } = require("node:module");
const { pathToFileURL } = require("node:url");
const { NotCheckable } = require("../errors.js");

const IMPORT = /__vite_ssr_(?:dynamic_)?import__\(\s*(["'`])([^"'`$]+|[^"'`]+(?=["']))\1/g;
const MOCK = /\bvi\.(?:mock|doMock|importActual)\(\s*(["'`])([^"'`]+)\1/g;
const SOURCE_MAP = /^\/\/# (?:sourceMappingURL=data:application\/json;[^,]*base64,(\S+)|vitestSourceMap=(.+))$/gm;
const VITEST = /^vitest$|\/vitest\/dist\/index\.js$/;
const OWN_ENTRY = path.join(__dirname, "../index.js");

/**
 * Asks vitest's main process for a module, as its worker does.
 * @param {any} worker
 * @param {string} specifier
 * @param {string | undefined} importer
 * @param {boolean} isResolved Whether Vite has rewritten the specifier, as it does in imports.
 * @returns {Promise<{ externalize: string } | { id: string, code: string, sourceMap?: string }>}
 */
async function fetchModule({ rpc, environment, moduleCache }, specifier, importer, isResolved) {
  if (moduleCache) {
    // vitest 3 has vite-node instead of Vite's module runner.
    const { id } = (await rpc.resolveId(specifier, importer, environment.transformMode)) ?? { id: specifier };
    const fetched = await rpc.fetch(id, environment.transformMode);
    return fetched.externalize ? fetched : { id, code: fetched.code ?? fs.readFileSync(fetched.id, "utf8") };
  }
  const name = environment.viteEnvironment || environment.name;
  const url = isResolved ? specifier : ((await rpc.resolve(specifier, importer, name))?.url ?? specifier);
  const fetched = await rpc.fetch(url, importer, name, {});
  return "tmp" in fetched ? { code: fs.readFileSync(fetched.tmp, "utf8"), ...fetched } : fetched;
}

/**
 * Separates code from its source map, which each version of vitest delivers in another way.
 * @param {{ code: string, sourceMap?: string }} fetched
 */
function withSourceMap({ code, sourceMap }) {
  const [, encoded, plain] = [...code.matchAll(SOURCE_MAP)].at(-1) ?? [];
  const text = sourceMap ?? plain ?? (encoded && Buffer.from(encoded, "base64").toString());
  const map = text ? { ...JSON.parse(text), sourcesContent: undefined } : undefined;
  return { code: code.replace(SOURCE_MAP, "").replace(/^\/\/# vitestCache=.*/m, ""), map };
}

/**
 * @param {any} worker
 * @param {string} testFile
 * @returns {Promise<import("../types.js").Modules>}
 */
async function transformedModules(worker, testFile) {
  /** @type {import("../types.js").Modules["byId"]} */
  const byId = {};

  /**
   * @param {string} specifier
   * @param {string | undefined} importer
   * @param {boolean} isResolved
   * @returns {Promise<string>} The module's id.
   */
  async function add(specifier, importer, isResolved) {
    if (VITEST.test(specifier)) return "vitest";
    if (isBuiltin(specifier)) return specifier.replace(/^(node:)?/, "node:");
    const fetched = await fetchModule(worker, specifier, importer, isResolved);
    if ("externalize" in fetched) {
      const { externalize } = fetched;
      return VITEST.test(externalize) ? "vitest" : externalize.replace(/^\/.*/, (file) => pathToFileURL(file).href);
    }
    const { id } = fetched;
    // Vite transforms a linked package, but a client must share this one with its own entry point.
    if (id === OWN_ENTRY) return pathToFileURL(id).href;
    if (id in byId) return id;
    /** @type {Record<string, string>} */
    const imports = {};
    const { code } = (byId[id] = { ...withSourceMap(fetched), imports });
    for (const pattern of [IMPORT, MOCK]) {
      for (const [, , found] of code.matchAll(pattern)) {
        // An optional import may be missing. The client reports that if it gets there.
        await add(found, id, pattern === IMPORT).then((to) => (imports[found] = to), () => {});
      }
    }
    return id;
  }

  const entries = [];
  try {
    for (const file of [...worker.config.setupFiles, testFile]) entries.push(await add(file, undefined, false));
  } catch (error) {
    throw new NotCheckable(`vitest did not hand over the modules of the test; its versions 3 to 5 do: ${error}`);
  }
  return { entries, byId, hasGlobals: Boolean(worker.config.globals) };
}

module.exports = { transformedModules };
