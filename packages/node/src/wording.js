// Rewrites the binary's advice, which is in the terms of overtake.toml, in the terms of this package.
"use strict";

const { OPTIONS } = require("./options.js");

/**
 * @param {string} text
 * @param {boolean} [isOneProcess]
 */
function inOwnTerms(text, isOneProcess) {
  return (isOneProcess ? text.replace(/^( *)client 1 returned\b/gm, "$1the calls returned") : text)
    .replace(" (expected: holds)", "")
    .replace(/`check(\s)=\s+"CMD"`/g, "an$1`invariant`")
    .replace(/set(\s+)the\s+mark\s+"skipped"/g, "call$1`skip()`")
    .replace(/`([a-z-]+)\s+=(\s+)/g, (whole, key, space) => {
      const name = key.replace(/-(.)/g, (/** @type {string} */ _, /** @type {string} */ it) => it.toUpperCase());
      return Object.hasOwn(OPTIONS, name) ? `\`${name}:${space}` : whole;
    });
}

module.exports = { inOwnTerms };
