// Keeps background timers from holding a client open after its function has returned. Any other timer may lead to a
// request, so the client waits for it.
"use strict";

const { syncBuiltinESMExports } = require("node:module");
const timers = require("node:timers");
const { libraryCaller } = require("../event-loop.js");

/** A library's timer of this length is a heartbeat or an idle timeout. A shorter one may be a retry. */
const BACKGROUND_MS = 5_000;
/** The MongoDB driver tends its pool every 100 ms. Waiting for the first round would add a step to each client. */
const KNOWN_BACKGROUND = /ensureMinPoolSize/;

/** @returns {() => void} Lets the process exit without waiting for background timers, present or future. */
function watchTimers() {
  /** @type {NodeJS.Timeout[]} */
  const background = [];
  let isReleased = false;
  /** @type {string | undefined} Where a library has set the timer whose callback is running. */
  let firing;

  /** @param {NodeJS.Timeout} timer */
  function inBackground(timer) {
    if (isReleased) timer.unref();
    else background.push(timer);
    return timer;
  }

  const setInterval = new Proxy(timers.setInterval, {
    apply: (start, self, args) => inBackground(Reflect.apply(start, self, args)),
  });
  const setTimeout = new Proxy(timers.setTimeout, {
    apply(start, self, [callback, ...rest]) {
      const caller = typeof callback === "function" ? libraryCaller() : undefined;
      if (!caller) return Reflect.apply(start, self, [callback, ...rest]);
      /** @this {unknown} @param {unknown[]} args */
      function fire(...args) {
        firing = caller;
        try {
          callback.apply(this, args);
        } finally {
          firing = undefined;
        }
      }
      const timer = Reflect.apply(start, self, [fire, ...rest]);
      // A timer that sets itself again without waiting for anything is an interval.
      const isBackground = caller === firing || rest[0] >= BACKGROUND_MS || KNOWN_BACKGROUND.test(caller);
      return isBackground ? inBackground(timer) : timer;
    },
  });
  for (const owner of [timers, globalThis]) Object.assign(owner, { setInterval, setTimeout });
  syncBuiltinESMExports();

  return () => {
    isReleased = true;
    for (const timer of background) timer.unref();
  };
}

module.exports = { watchTimers };
