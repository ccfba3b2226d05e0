// The options of a check: their types, and how each reaches the binary.
"use strict";

const { inspect } = require("node:util");
const { Call } = require("./call.js");

/** @typedef {[expected: string, accepts: (value: any) => boolean]} Type */

/** @param {unknown} value */
const isCount = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
/** @param {unknown} value */
const isText = (value) => typeof value === "string" && value !== "";
/** @param {any} value */
const isRecord = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** @type {Type} */
const BOOLEAN = ["true or false", (value) => typeof value === "boolean"];
/** @type {Type} */
const COUNT = ["a whole number", isCount];
/** @type {Type} */
const POSITIVE = ["a whole number above 0", (value) => isCount(value) && value > 0];
/** @type {Type} */
const SERVERS = ["true, false or a number of servers", (value) => typeof value === "boolean" || isCount(value)];
/** @type {Type} */
const TEXT = ["a string", isText];
/** @type {Type} */
const TEXTS = ["a string or an array of strings", (value) => [value].flat().every(isText)];
// The binary reads a bare number as seconds, and a JavaScript programmer as milliseconds.
/** @type {Type} */
const TIME = ['a time with a unit, such as "500ms" or "30s"', (value) => isText(value) && /[a-z]$/.test(value)];
/** @type {Type} */
const FUNCTION = ["a function or a `call(…)`", (value) => typeof value === "function" || value instanceof Call];

/**
 * @param {Type} type
 * @param {string} names
 * @returns {Record<string, Type>}
 */
const all = (type, names) => Object.fromEntries(names.split(" ").map((name) => [name, type]));

/** The options that add a server, and the ports at which a client finds them. */
const SERVER_PORTS = { redis: 6379, mongodb: 27017, postgres: 5432, zookeeper: 2181, memcached: 11211 };

/** The keys of a scenario in overtake.toml. */
const KEYS = {
  ...all(SERVERS, "redis memcached"),
  ...all(BOOLEAN, "zookeeper mongodb postgres zxids mayFail denyWarnings denyNotices readOnly"),
  ...all(TEXTS, "ignore without"),
  ...all(COUNT, "expiries disconnects crashes restarts interrupts sweeps elections resyncs keyExpiries evictions"),
  ...all(COUNT, "timeouts duplicates nodeLosses nodeReturns nodeRestarts redeliveries pauses connectionLosses"),
  ...all(COUNT, "failovers longWaits reorderings overtakes preemptions clientDepth"),
  ...all(TIME, "longestPause longestWork startWindow clockSkew horizon endsWithin idleTime"),
  hitWhile: TEXT,
};

/** The flags that `check` and `replay --guard` share. */
const FLAGS = {
  ...all(BOOLEAN, "json verbose"),
  ...all(TEXT, "junit postgresBin"),
  memory: /** @type {Type} */ (['a size such as "2GiB"', isText]),
  time: TIME,
};

/** The flags that only `check` has. */
const SEARCH_FLAGS = {
  ...all(BOOLEAN, "everyProperty noReductions noSymmetry noRenumber noDeliverFirst"),
  threads: POSITIVE,
};

/** @type {Record<string, Type>} */
const OPTIONS = {
  ...KEYS,
  ...FLAGS,
  ...SEARCH_FLAGS,
  ...all(FUNCTION, "setup invariant"),
  ...all(TEXT, "name out save"),
  background: [`${FUNCTION[0]}, or an array of those`, (value) => [value].flat().every(FUNCTION[1])],
  args: ["an array", Array.isArray],
  clients: POSITIVE,
  env: ["an object of strings", (value) => isRecord(value) && Object.values(value).every((it) => `${it}` === it)],
  oneProcess: BOOLEAN,
};

/** The flags that take a command, and the options that stand for them. */
const RENAMED = new Map([["check", "invariant"], ["serial", "oneProcess"]]);

/** @param {string} name */
const kebabCase = (name) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** @param {string} name */
function unknownOption(name) {
  const letters = (RENAMED.get(name) ?? name).toLowerCase().replace(/[-_]/g, "");
  const near = Object.keys(OPTIONS).find((known) => letters.length > 3 && known.toLowerCase().startsWith(letters));
  const help = near ? `did you mean \`${near}\`?` : "the options are the flags of `overtake run --help` in camelCase";
  return new TypeError(`unknown option \`${name}\`; ${help}`);
}

/**
 * Checks the options and adds the defaults. An option that is `undefined` counts as absent.
 * @param {unknown} options
 * @returns {import("./types.js").Options}
 */
function validated(options = {}) {
  if (!isRecord(options)) throw new TypeError(`the options must be an object, not ${inspect(options, { depth: 0 })}`);
  const given = Object.entries(/** @type {object} */ (options)).filter(([, value]) => value !== undefined);
  for (const [name, value] of given) {
    if (!Object.hasOwn(OPTIONS, name)) throw unknownOption(name);
    const [expected, accepts] = OPTIONS[name];
    if (!accepts(value)) throw new TypeError(`\`${name}\` must be ${expected}, not ${inspect(value, { depth: 0 })}`);
  }
  return { denyWarnings: true, ...Object.fromEntries(given) };
}

/** @param {import("./types.js").Options} options */
function scenarioKeys(options) {
  const given = Object.entries(options).filter(([name]) => name in KEYS);
  const keys = given.map(([name, value]) => [kebabCase(name), OPTIONS[name] === TEXTS ? [value].flat() : value]);
  return Object.fromEntries(keys);
}

/**
 * @param {import("./types.js").Options} options
 * @param {"check" | "replay"} command
 */
function flags(options, command) {
  const known = command === "check" ? { ...FLAGS, ...SEARCH_FLAGS } : FLAGS;
  const given = Object.entries(options).filter(([name, value]) => name in known && value !== false);
  return given.map(([name, value]) => `--${kebabCase(name)}${value === true ? "" : `=${value}`}`);
}

module.exports = { OPTIONS, SERVER_PORTS, flags, scenarioKeys, validated };
