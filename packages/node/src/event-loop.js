// Tells what keeps a process alive.
"use strict";

const path = require("node:path");

/**
 * The sockets, servers and child processes that keep the event loop running. The public `getActiveResourcesInfo` has
 * only their types.
 * @returns {unknown[]}
 */
const activeHandles = () => Reflect.get(process, "_getActiveHandles").call(process);

/** The frame of the nearest caller outside Node and this package, if that is in a dependency. */
function libraryCaller() {
  const frames = (new Error().stack ?? "").split("\n").slice(1);
  const caller = frames.find((frame) => frame.includes(path.sep) && !/[( ]node:/.test(frame) && !isOwn(frame));
  return caller?.includes("/node_modules/") ? caller : undefined;
}

/** @param {string} frame */
const isOwn = (frame) => frame.includes(__dirname + path.sep);

module.exports = { activeHandles, libraryCaller };
