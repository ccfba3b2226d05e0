// Lets the test process exit although the modules under test have opened connections.
//
// A module-level `new Redis(…)` is meant for the clients, but runs in the test process too. There it stays connected,
// or tries to connect forever, and node:test would wait for it.
"use strict";

const { createHook } = require("node:async_hooks");
const net = require("node:net");
const { setInterval, clearInterval } = require("node:timers");
const { activeHandles, libraryCaller } = require("../event-loop.js");

const POLL_MS = 250;

/** @param {() => boolean} haveTestsEnded */
function exitWhen(haveTestsEnded) {
  const retries = createHook({
    init(_id, type, _trigger, resource) {
      if (type !== "Timeout" || !haveTestsEnded() || !libraryCaller()) return;
      process.nextTick(() => /** @type {NodeJS.Timeout} */ (resource).unref());
    },
  });
  const poll = setInterval(() => {
    if (!haveTestsEnded()) return;
    clearInterval(poll);
    retries.enable();
    for (const handle of activeHandles()) {
      if (handle instanceof net.Socket && (handle.connecting || handle.remotePort)) handle.unref();
    }
  }, POLL_MS).unref();
}

module.exports = { exitWhen };
