// The outcomes of a check that are not a pass.
"use strict";

/** @param {string} line */
const isForeignFrame = (line) => line.startsWith("    at ") && (line.includes(__dirname) || /[( ]node:/.test(line));

class OvertakeError extends Error {
  /**
   * @param {string} message
   * @param {{ traces?: string[], report?: unknown }} [details]
   */
  constructor(message, { traces = [], report } = {}) {
    super(message);
    // Test runners print enumerable properties, which would repeat the counterexample.
    Object.defineProperties(this, { traces: { value: traces }, report: { value: report } });
    // Only the test's own frames help, and the message is long enough.
    this.stack = this.stack?.split("\n").filter((line) => !isForeignFrame(line)).join("\n");
  }

  /** vitest prints even the hidden properties of an error that lacks this method. */
  toJSON() {
    return { name: this.name, message: this.message, stack: this.stack };
  }
}

class Violation extends OvertakeError {}
class Inconclusive extends OvertakeError {}
class NotCheckable extends OvertakeError {}

const errors = { Inconclusive, NotCheckable, OvertakeError, Violation };
for (const [name, { prototype }] of Object.entries(errors)) prototype.name = name;

module.exports = { Inconclusive, NotCheckable, OvertakeError, Violation };
