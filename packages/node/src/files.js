// The folder of a check, and the files in it.
"use strict";

const { createHash, randomUUID } = require("node:crypto");
const fs = require("node:fs");
const path = require("node:path");
const { OvertakeError } = require("./errors.js");

const DEFAULT_OUT = "findings";

/**
 * A folder that belongs to one check, and is the same in each run of the tests.
 * @param {string | undefined} out
 * @param {string} name
 * @param {unknown} identity What tells the check from others of that name.
 */
function folderOf(out, name, identity) {
  const slug = name.toLowerCase().replace(/[^a-z0-9]+/g, "-").slice(0, 60).replace(/^-|-$/g, "");
  const hash = createHash("sha256").update(JSON.stringify(identity)).digest("hex").slice(0, 8);
  return path.join(out ?? (process.env.OVERTAKE_OUT || DEFAULT_OUT), `${slug || "check"}-${hash}`);
}

/**
 * Replaces a file in one step, because the clients of another run of the same test may be reading it.
 * @param {string} file
 * @param {string} text
 */
function write(file, text) {
  const draft = `${file}.${randomUUID()}`;
  try {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(draft, text);
    fs.renameSync(draft, file);
  } catch (error) {
    const help = "name a writable folder with the option `out` or OVERTAKE_OUT, or another file for `save`";
    throw new OvertakeError(`cannot write ${file}: ${/** @type {Error} */ (error).message}; ${help}`);
  }
}

/**
 * Writes a file of the user's, which may only be replaced by the same text.
 * @param {string} file
 * @param {string} text
 */
function save(file, text) {
  if (fs.existsSync(file) && fs.readFileSync(file, "utf8") !== text) {
    throw new OvertakeError(`refusing to overwrite ${file}; give \`save\` a new file`);
  }
  write(file, text);
}

/**
 * The name of the scenario in which a trace was found.
 * @param {string} trace
 */
function scenarioOf(trace) {
  let bytes;
  try {
    bytes = fs.readFileSync(trace);
  } catch (error) {
    throw new OvertakeError(`cannot read the trace: ${/** @type {Error} */ (error).message}`);
  }
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  const name = /^[\s>]*scenario: (.*\S)/m.exec(new TextDecoder(encoding).decode(bytes))?.[1];
  if (!name) throw new OvertakeError(`${trace} is not a trace: it has no line \`scenario: …\``);
  return name;
}

module.exports = { folderOf, save, scenarioOf, write };
