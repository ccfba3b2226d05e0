// Finds and starts the `overtake` binary.
"use strict";

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");
const { NotCheckable } = require("./errors.js");
const { forLog } = require("./escape.js");

const PACKAGED = path.join(__dirname, "../bin/overtake-linux-x64");
const WRAPPER = path.join(__dirname, "../bin/overtake.js");
const NEEDED = "Linux on x86-64 with glibc";
/** Starts each line of progress that the binary writes to its standard error. */
const PROGRESS = "\x1e";
/** node:test and vitest start a process for each test file, which outlives the one that the user has started. */
const RUNNER = process.env.NODE_TEST_CONTEXT || ("__vitest_worker__" in globalThis && process.send) ? process.ppid : 0;

function platform() {
  const { platform, arch } = process;
  if (platform !== "linux" || arch !== "x64") return `${platform} on ${arch}`;
  return /\/ld-musl-/.test(fs.readFileSync("/proc/self/maps", "latin1")) ? "Linux with musl" : NEEDED;
}

function locate() {
  const here = platform();
  if (here !== NEEDED) {
    const help = "run the tests in a container such as `docker run --platform linux/amd64 node:22`, or in WSL 2";
    throw new NotCheckable(`Overtake needs ${NEEDED}, but this is ${here}; ${help}`);
  }
  const given = process.env.OVERTAKE_BINARY;
  const file = given ? path.resolve(given) : PACKAGED;
  if (fs.statSync(file, { throwIfNoEntry: false })?.isFile()) return file;
  throw new NotCheckable(
    given
      ? `OVERTAKE_BINARY names ${file}, which is not a file`
      : `this copy of overtake-checker has no binary at ${file}; install the archive that \`packages/build\` writes ` +
          "to target/packages/, or set OVERTAKE_BINARY to the path of an `overtake` binary",
  );
}

/**
 * The binary prints commands with the path by which it was called, if that is relative. It is not on PATH.
 * @param {string} binary
 */
function typedAs(binary) {
  const link = "node_modules/.bin/overtake";
  const isLinked = binary === PACKAGED && fs.existsSync(link) && fs.realpathSync(link) === WRAPPER;
  const relative = path.relative(".", binary);
  return isLinked ? link : relative.includes("/") ? relative : `./${relative}`;
}

/**
 * Starts the binary, which ends as soon as this process or its test runner does.
 * @param {string[]} args
 * @param {import("node:child_process").SpawnOptions} options
 */
function start(args, options) {
  const binary = locate();
  const env = { ...(options.env ?? process.env), OVERTAKE_ENDS_WITH: [process.pid, RUNNER].filter(Boolean).join() };
  return spawn(binary, args, { ...options, env, argv0: typedAs(binary) });
}

/**
 * Runs the binary to its end, and collects what it prints. Progress goes to standard error instead, which both test
 * runners pass on while the test runs.
 * @param {string} name The name of the check.
 * @param {string[]} args
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal
 * @returns {Promise<{ exit: number | string | null, text: string }>}
 */
function execute(name, args, env, signal) {
  return new Promise((resolve, reject) => {
    const child = start(args, { env: { ...env, OVERTAKE_PROGRESS: "log" }, signal, stdio: ["ignore", "pipe", "pipe"] });
    let [text, unfinished] = ["", ""];
    child.stdout?.setEncoding("utf8").on("data", (more) => (text += more));
    child.stderr?.setEncoding("utf8").on("data", (more) => {
      const lines = `${unfinished}${more}`.split("\n");
      unfinished = lines.pop() ?? "";
      for (const line of lines) {
        if (line.startsWith(PROGRESS)) process.stderr.write(`overtake: ${forLog(name)}: ${line.slice(1)}\n`);
        else text += `${line}\n`;
      }
    });
    child.on("error", (error) => {
      reject(signal.aborted ? error : new NotCheckable(`the binary did not start: ${error.message}`));
    });
    child.on("close", (code, killer) => resolve({ exit: code ?? killer, text: (text + unfinished).trimEnd() }));
  });
}

module.exports = { execute, locate, start };
