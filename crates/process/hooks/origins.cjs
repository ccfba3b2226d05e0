// Tells Overtake which line of the user's code has caused each write to a socket, in the extra replay of a
// counterexample. The line comes from the stack, or else from the promise or the timer that is running.

const { createHook, executionAsyncResource } = require("node:async_hooks");
const { writeSync } = require("node:fs");
const Module = require("node:module");
const { Socket } = require("node:net");
const { fileURLToPath } = require("node:url");

// `ORIGIN_DESCRIPTOR` of the preloaded library.
const DESCRIPTOR = 0x4f5a0000;
const UNKNOWN = "?";
const MAX_FRAMES = 100;
const LIBRARY = /\/(node_modules|overtake-checker|packages\/node\/(lib|src))\//;
// A socket serves many lines, so its callbacks do not inherit the one that has opened it.
const INHERITING = new Set(["PROMISE", "Microtask", "TickObject", "Immediate", "Timeout"]);

/** @type {WeakMap<object, string>} The line of each asynchronous resource, and of each queued command. */
const origins = new WeakMap();
/** @type {string | undefined} The line of the queued command that a library is sending. */
let queued;

/** @returns {NodeJS.CallSite[]} */
function callSites() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (/** @type {Error} */ _, /** @type {unknown} */ sites) => sites });
  Error.stackTraceLimit = MAX_FRAMES;
  try {
    return /** @type {any} */ (new Error().stack);
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

/** @param {string} file */
const pathOf = (file) => (file.startsWith("file://") ? fileURLToPath(file) : file);

/** @returns {string | undefined} */
function lineOnStack() {
  for (const site of callSites()) {
    const [file, line, column] = [site.getFileName(), site.getLineNumber(), site.getColumnNumber()];
    const path = pathOf(file ?? "");
    if (!file || !line || !path.startsWith("/") || path === __filename || LIBRARY.test(path)) continue;
    const source = /** @type {any} */ (Module.findSourceMap(file)?.findEntry(line - 1, (column ?? 1) - 1));
    return source?.originalSource ? `${pathOf(source.originalSource)}:${source.originalLine + 1}` : `${path}:${line}`;
  }
}

const currentLine = () => queued ?? lineOnStack() ?? origins.get(executionAsyncResource()) ?? UNKNOWN;

/**
 * @template T
 * @param {string | undefined} line
 * @param {() => T} code
 */
function sendingFor(line, code) {
  const outer = queued;
  queued = line;
  try {
    return code();
  } finally {
    queued = outer;
  }
}

/**
 * Replaces a method, if this version of the library has it.
 * @param {any} owner
 * @param {string} name
 * @param {(call: () => unknown, args: any[], self: any) => unknown} wrapper
 */
function wrap(owner, name, wrapper) {
  const original = owner?.[name];
  if (typeof original !== "function") return;
  Reflect.set(owner, name, function (/** @type {any[]} */ ...args) {
    // @ts-expect-error The method may belong to any class.
    return wrapper(() => original.apply(this, args), args, this);
  });
}

/** @param {unknown} command */
function remember(command) {
  if (command instanceof Object && !origins.has(command)) origins.set(command, currentLine());
}

/** @type {[RegExp, (exports: any) => void][]} The libraries that queue a command, and send it from another stack. */
const QUEUES = [
  [
    /\/ioredis\/built\/(Redis|redis\/index)\.js$/,
    (exports) =>
      wrap(exports.default?.prototype, "sendCommand", (call, [command]) => {
        remember(command);
        return sendingFor(origins.get(command), call);
      }),
  ],
  [
    /\/@redis\/client\/.*\/commands-queue\.js$/,
    (exports) => wrap(exports.default?.prototype, "addCommand", (call, [words]) => (remember(words), call())),
  ],
  [
    // It encodes each command right before it writes that, and uncorks the socket after the last.
    /\/@redis\/client\/.*\/encoder\.js$/,
    (exports) => wrap(exports, "default", (call, [words]) => ((queued = origins.get(words)), call())),
  ],
  [
    /\/pg\/lib\/client\.js$/,
    (Client) =>
      wrap(Client.prototype, "query", (call, _, client) => {
        const result = call();
        remember((client._queryQueue ?? client.queryQueue)?.at(-1));
        return result;
      }),
  ],
  [
    /\/pg\/lib\/query\.js$/,
    (Query) => wrap(Query.prototype, "submit", (call, _, query) => sendingFor(origins.get(query), call)),
  ],
  [
    /\/pg-pool\/index\.js$/,
    (Pool) =>
      wrap(Pool.prototype, "connect", (call, args) => {
        const line = currentLine();
        wrap(args, "0", (callback) => sendingFor(line, callback));
        return call();
      }),
  ],
];

wrap(Module.prototype, "load", (call, [file], loaded) => {
  const result = call();
  QUEUES.find(([pattern]) => pattern.test(file))?.[1](loaded.exports);
  return result;
});

wrap(Socket.prototype, "write", (call) => {
  writeSync(DESCRIPTOR, currentLine());
  return call();
});
// Corked writes would reach the kernel together, under the line of the last one.
wrap(Socket.prototype, "cork", () => {});
wrap(Socket.prototype, "uncork", (call) => ((queued = undefined), call()));

createHook({
  init(_id, type, _trigger, resource) {
    if (INHERITING.has(type)) origins.set(resource, currentLine());
  },
}).enable();
process.setSourceMapsEnabled(true);
