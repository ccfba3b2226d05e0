// Runs a fixture in a process of its own, for what shows only in a test runner's verdict.
const { execFile } = require("node:child_process");
const path = require("node:path");

const TIMEOUT_MS = 300_000;

function run(program, args, env = {}) {
  const options = { env: { ...process.env, NODE_TEST_CONTEXT: undefined, NO_COLOR: "1", ...env }, timeout: TIMEOUT_MS };
  return new Promise((resolve) => {
    execFile(program, args, options, (error, stdout, stderr) => {
      resolve({ exit: error ? (error.signal ?? error.code) : 0, text: stdout + stderr });
    });
  });
}

const fixture = (name) => path.join(__dirname, "fixtures", name);
const node = (args, env) => run(process.execPath, args, env);

module.exports = { fixture, node, run };
