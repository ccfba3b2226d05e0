#!/usr/bin/env node
// The command `overtake`: runs the packaged binary with the same arguments.
"use strict";

const { constants } = require("node:os");
const { start } = require("../src/binary.js");

/** @param {unknown} error */
function fail(error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  // The binary's code for "not checkable".
  process.exit(6);
}

try {
  const child = start(process.argv.slice(2), { stdio: "inherit" });
  // A terminal sends Ctrl-C to both processes, and a second one would keep the binary from saving its findings.
  process.on("SIGINT", () => {});
  for (const signal of /** @type {const} */ (["SIGTERM", "SIGHUP"])) process.on(signal, () => child.kill(signal));
  child.on("error", fail);
  child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
} catch (error) {
  fail(error);
}
