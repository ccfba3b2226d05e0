// The two ways in which a client goes wrong: its function fails, or it cannot run that function at all.
"use strict";

const fs = require("node:fs");
const { inspect, stripVTControlCharacters, types } = require("node:util");
const { tell } = require("./marks.js");

const FOREIGN_FRAME = /[( ]node:|\/node_modules\/|<anonymous>\)/;
const exit = process.exit.bind(process);

/**
 * An error's name and message in one line.
 * @param {unknown} error
 */
function errorLine(error) {
  const isError = error instanceof Error || types.isNativeError(error);
  const text = isError ? `${error.name}: ${error.message}` : `thrown: ${inspect(error)}`;
  return stripVTControlCharacters(text).trim().replace(/\s*\n\s*/g, " ");
}

/**
 * Fails this process once it has ended. The binary takes the cause and its place from standard error.
 * @param {unknown} error
 */
function fail(error) {
  process.exitCode = 1;
  const frames = (error instanceof Error && error.stack?.match(/^ {4}at .*/gm)) || [];
  const own = frames.find((frame) => !FOREIGN_FRAME.test(frame) && !frame.includes(__dirname));
  const where = own ? `${own.replace("file://", "").replace(`${process.cwd()}/`, "")}\n` : "";
  process.once("exit", () => fs.writeSync(2, `${errorLine(error)}\n${where}`));
}

/**
 * Ends the whole check as not checkable. An exit code would not do, because `mayFail` allows any. The binary stops at
 * a directive that it does not know, and the test process reads the reason from a file.
 * @param {string} reason
 * @returns {never}
 */
function refuse(reason) {
  const file = process.env.OVERTAKE_PROBLEM_FILE;
  if (file) fs.appendFileSync(file, `${reason}\0`);
  tell(`refused, because ${reason.replaceAll("\n", " ")}`);
  process.removeAllListeners("exit");
  return exit(1);
}

module.exports = { errorLine, exit, fail, refuse };
