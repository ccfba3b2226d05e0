// Keeps background timers from holding a client open after its function has returned.
"use strict";

const { syncBuiltinESMExports } = require("node:module");
const timers = require("node:timers");
const { isCalledByLibrary } = require("../event-loop.js");

/** A library's timer of this length is a heartbeat or an idle timeout. A shorter one may be a retry. */
const BACKGROUND_MS = 5_000;

/** @returns {() => void} Lets the process exit without waiting for background timers, present or future. */
function watchTimers() {
  /** @type {NodeJS.Timeout[]} */
  const background = [];
  let isReleased = false;
  for (const name of /** @type {const} */ (["setTimeout", "setInterval"])) {
    const watched = new Proxy(timers[name], {
      apply(start, self, args) {
        const timer = Reflect.apply(start, self, args);
        if (name === "setInterval" || (args[1] >= BACKGROUND_MS && isCalledByLibrary())) {
          if (isReleased) timer.unref();
          else background.push(timer);
        }
        return timer;
      },
    });
    for (const owner of [timers, globalThis]) Reflect.set(owner, name, watched);
  }
  syncBuiltinESMExports();
  return () => {
    isReleased = true;
    for (const timer of background) timer.unref();
  };
}

module.exports = { watchTimers };
