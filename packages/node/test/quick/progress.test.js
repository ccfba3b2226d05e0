// Progress shows while a check runs, and is no part of its error.
const assert = require("node:assert/strict");
const { execFileSync, spawn } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const { test } = require("node:test");
const { fixture } = require("../run.js");

/** Stands in for a long check: it fails only after its line of progress has been read. */
const WAITING_BINARY = String.raw`#!/bin/sh
printf '\036%s, 7 states\n' "$OVERTAKE_PROGRESS" >&2
read -r _ <"$SEEN"
echo "the end" >&2
exit 3
`;
const LINE = "overtake: takes hours: log, 7 states";

for (const [name, program, args] of [
  ["node:test", process.execPath, ["--test", "--test-reporter=spec", fixture("endless.js")]],
  ["vitest", "vitest", ["run", "--root", fixture("endless")]],
]) {
  test(`${name} shows progress, and the error has none`, { timeout: 120_000 }, async (t) => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "progress-"));
    t.after(() => fs.rmSync(folder, { recursive: true }));
    const [binary, seen] = [path.join(folder, "binary"), path.join(folder, "seen")];
    fs.writeFileSync(binary, WAITING_BINARY, { mode: 0o755 });
    execFileSync("mkfifo", [seen]);
    const env = { ...process.env, NODE_TEST_CONTEXT: undefined, NO_COLOR: "1", OVERTAKE_BINARY: binary, SEEN: seen };
    const runner = spawn(program, args, { env, signal: t.signal, stdio: ["ignore", "pipe", "pipe"] });
    let text = "";
    const read = (more) => {
      if (!text.includes(LINE) && (text + more).includes(LINE)) fs.writeFileSync(seen, "\n");
      text += more;
    };
    for (const stream of [runner.stdout, runner.stderr]) stream.setEncoding("utf8").on("data", read);
    await once(runner, "close");
    assert.match(text, /Inconclusive\]?: the end/);
    assert.equal(text.split("7 states").length, 2, text);
  });
}
