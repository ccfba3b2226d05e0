// Lets the checker copy a process after its imports, instead of starting one for each seed and start time.
//
// A copy gets its own wall clock, and its own random bytes from the kernel and from OpenSSL. This module does the same
// for the generators above those. The checker compares the copies of two processes, and starts each client in full if
// anything else matters.
"use strict";

const crypto = require("node:crypto");
const { writeSync } = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const { libraryCaller } = require("../event-loop.js");

/** `IMPORTS_DESCRIPTOR` of the preloaded library. */
const DESCRIPTOR = 0x4f5a0001;
/** `randomUUID` draws the bytes for so many results at once. */
const CACHED_UUIDS = 128;
const NUMBERS_PER_DRAW = 128;

// A test may replace these.
const { randomFillSync, randomUUID } = crypto;

/**
 * @param {boolean} hasChosen
 * @returns {boolean} Whether the process goes on as a copy.
 */
function pause(hasChosen) {
  try {
    return writeSync(DESCRIPTOR, Uint8Array.of(Number(hasChosen))) === 1;
  } catch {
    // An earlier version of the binary makes no such copies.
    return false;
  }
}

/** @returns {() => number} A replacement for `Math.random`, which V8 cannot seed again. */
function newGenerator() {
  const words = new BigUint64Array(NUMBERS_PER_DRAW);
  let left = 0;
  return () => {
    if (left === 0) left = randomFillSync(words).length;
    return Number(words[--left] >> 11n) / 2 ** 53;
  };
}

/** @returns {() => void} Declares that the imports are done. */
function watchImports() {
  let isImporting = true;
  // Two processes may make the same choice by chance, whereas they never draw the same id.
  let hasChosen = false;
  let generator = Math.random;

  // Modules may keep these functions, so they are replaced before the imports.
  Math.random = function random() {
    // Libraries call it for their internal ids.
    hasChosen ||= isImporting && !libraryCaller();
    return generator();
  };
  crypto.randomInt = new Proxy(crypto.randomInt, {
    apply(draw, self, args) {
      hasChosen = true;
      return Reflect.apply(draw, self, args);
    },
  });
  syncBuiltinESMExports();

  return () => {
    isImporting = false;
    if (!pause(hasChosen)) return;
    generator = newGenerator();
    for (let used = 0; used < CACHED_UUIDS; used++) randomUUID();
  };
}

module.exports = { watchImports };
