// Turns the arguments of `check` into the calls that its processes make.
"use strict";

const { Call, asFunction } = require("./call.js");
const { SERVER_PORTS, validated } = require("./options.js");

const DEFAULT_CLIENTS = 2;
const SERVERS = Object.keys(SERVER_PORTS);

/**
 * @param {unknown} value
 * @param {string} what
 * @param {readonly unknown[]} [args]
 */
function asCall(value, what, args) {
  if (!(value instanceof Call)) return new Call(asFunction(value, what), args ?? []);
  if (args) throw new TypeError("give arguments either in `args` or in `call(…)`, not in both");
  return value;
}

/**
 * @param {unknown} clients
 * @param {import("./types.js").Options} options
 */
function groupsOf(clients, { args, clients: count }) {
  if (!Array.isArray(clients)) return [{ call: asCall(clients, "the client", args), count: count ?? DEFAULT_CLIENTS }];
  if (clients.length === 0) throw new TypeError("the list of clients is empty");
  if (count !== undefined && count !== clients.length) {
    throw new TypeError(`\`clients\` is ${count}, but the list has ${clients.length}; a list needs no \`clients\``);
  }
  /** @type {import("./types.js").Group[]} */
  const groups = [];
  for (const [at, client] of clients.entries()) {
    const call = asCall(client, `client ${at + 1}`, args);
    const same = groups.find((group) => group.call.equals(call));
    if (same) same.count += 1;
    else groups.push({ call, count: 1 });
  }
  return groups;
}

/**
 * @param {unknown} clients
 * @param {unknown} given
 * @returns {import("./types.js").Plan}
 */
function planOf(clients, given) {
  const options = validated(given);
  const groups = groupsOf(clients, options);
  if (!SERVERS.some((server) => Reflect.get(options, server))) {
    throw new TypeError(`there is no server; set at least one of the options ${SERVERS.join(", ")} to true`);
  }
  const setup = options.setup && asCall(options.setup, "`setup`");
  const invariant = options.invariant && asCall(options.invariant, "`invariant`");
  const workers = [options.background ?? []].flat().map((worker) => asCall(worker, "`background`"));
  return { groups, workers, setup, invariant, options };
}

module.exports = { planOf };
