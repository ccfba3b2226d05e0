// The values that a client declares: its result, and its effects outside the servers.
"use strict";

const { resultText } = require("../value-text.js");
const { refuse } = require("./failure.js");
const { client, tell } = require("./marks.js");

/**
 * The text of a value, or the end of the check if it cannot be compared.
 * @param {unknown} value
 * @param {"the result" | "an effect"} [what]
 */
function textOf(value, what = "the result") {
  try {
    return resultText(value);
  } catch (error) {
    const why = /** @type {Error} */ (error).message;
    const help = what === "the result" ? "return plain data, such as a status" : "give `effect` plain data";
    return refuse(`${what} of a client cannot be compared: ${why}; ${help}`);
  }
}

/** @param {unknown} value */
function effect(value) {
  if (client.isRunning) tell(`effect ${textOf(value, "an effect")}`);
}

module.exports = { effect, textOf };
