// Escapes users' text for a terminal or a CI log, as the binary does with its own output.
"use strict";

const UNPRINTABLE = /(?![\n\t])[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;
/** GitHub reads a workflow command from `::` at the start of a line, and from `##[` anywhere. */
const COMMAND = /(?<=^[^\S\n]*):(?=:)|(?<=##)\[/gm;

/** @param {string} character */
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** @param {string} text */
const forLog = (text) => text.replace(UNPRINTABLE, escaped).replace(COMMAND, escaped);

module.exports = { forLog };
