// Writes a plan as the text of an overtake.toml.
"use strict";

const path = require("node:path");
const { scenarioKeys } = require("./options.js");

const CLIENT = path.join(__dirname, "client/main.js");
/** A replay needs the mode of the test run. The file may be uploaded, so it gets no text from the environment. */
const MODES = ["test", "development", "production"];
/** Node's flags that change how modules load or behave, unlike those of the test runner and the debugger. */
const INHERITED = new RegExp(
  "^(-r|-C|--(require|import|conditions|loader|enable-source-maps|preserve-symlinks|no-warnings|no-deprecation|" +
    "(no-)?(experimental-)?(strip-types|transform-types|loader|require-module|detect-module|sqlite|websocket)))(=|$)",
);
const TAKES_VALUE = /^(-r|-C|--(require|import|conditions|loader|experimental-loader))$/;

/** @param {string[]} flags */
function inherited(flags) {
  return flags.filter((flag, at) => INHERITED.test(flag) || TAKES_VALUE.test(flags[at - 1] ?? ""));
}

/**
 * @param {import("./types.js").Plan} plan
 * @param {(...role: string[]) => string[]} command
 * @param {boolean} mayOmit
 */
function clientTables({ groups, options }, command, mayOmit) {
  if (!options.oneProcess) {
    const names = groups.map(({ call }) => call.fn.name);
    const areNamed = names.length > 1 && names.every((name, at) => /^\w+$/.test(name) && names.indexOf(name) === at);
    return groups.map(({ count }, at) => {
      return { name: areNamed ? names[at] : undefined, command: command("client", `${at}`), count };
    });
  }
  const kinds = groups.flatMap(({ count }, group) => Array(count).fill(group));
  const calls = { kinds, serial: command("serial"), "may-omit": mayOmit ? "all" : "none" };
  return [{ command: command("together"), calls }];
}

/**
 * @param {unknown} value
 * @returns {string}
 */
function tomlValue(value) {
  if (Array.isArray(value)) return `[${value.map(tomlValue).join(", ")}]`;
  if (typeof value === "object" && value) {
    return `{ ${Object.entries(value).map((pair) => pair.map(tomlValue).join(" = ")).join(", ")} }`;
  }
  // TOML's strings are JSON's, but without DEL and lone surrogates.
  return JSON.stringify(typeof value === "string" ? Buffer.from(value).toString() : value).replace(/\x7f/g, "\\u007f");
}

/**
 * @param {string} heading
 * @param {Record<string, unknown>} keys
 */
function tomlTable(heading, keys) {
  const given = Object.entries(keys).filter(([, value]) => value !== undefined);
  return `[[${heading}]]\n${given.map(([key, value]) => `${key} = ${tomlValue(value)}\n`).join("")}`;
}

/**
 * @param {import("./types.js").Plan} plan
 * @param {object} context
 * @param {string} context.name
 * @param {string} context.config The path of the overtake.toml.
 * @param {string} context.job The path of the file that tells a client how to reach the check.
 * @param {import("./types.js").Place} context.place
 * @param {boolean} context.mayOmit Whether serial orders in one process may leave out calls without a result.
 */
function scenarioText(plan, { name, config, job, place, mayOmit }) {
  // The binary looks for the name of a MongoDB replica set in the files that a command names, so the test is one.
  const files = [CLIENT, job, place.file].map((file) => `./${path.relative(".", file)}`);
  // Node 20 has no public way to replace a built-in module without starting a thread.
  const internals = place.runner === "node:test" && !("registerHooks" in require("node:module"));
  const node = [process.execPath, ...inherited(place.nodeFlags), ...(internals ? ["--expose-internals"] : [])];
  /** @param {string[]} role */
  const command = (...role) => [...node, ...files, ...role];
  const mode = MODES.find((it) => it === process.env.NODE_ENV);
  const env = { ...(mode && { NODE_ENV: mode }), ...plan.options.env };
  const scenario = tomlTable("scenario", {
    name,
    directory: path.relative(path.dirname(config), ".") || ".",
    ...scenarioKeys(plan.options),
    // In one process, `mayFail` is about the calls, and the process must survive them.
    ...(plan.options.oneProcess && { "may-fail": undefined }),
    background: plan.workers.length > 0 ? plan.workers.map((_, at) => command("worker", `${at}`)) : undefined,
    setup: plan.setup && command("setup"),
    check: plan.invariant && command("invariant"),
    env: Object.keys(env).length > 0 ? env : undefined,
  });
  const clients = clientTables(plan, command, mayOmit).map((keys) => tomlTable("scenario.client", keys));
  return ['package = "node"\n', scenario, ...clients].join("\n");
}

module.exports = { scenarioText };
