// A check touches nothing of the user's, and leaves nothing behind.
const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const net = require("node:net");
const os = require("node:os");
const path = require("node:path");
const { test } = require("node:test");
const { setTimeout: sleep } = require("node:timers/promises");
const { check } = require("overtake-checker");
const { addRacily } = require("../redis.js");
const { fixture } = require("../run.js");

const { forLog } = require(`${path.dirname(require.resolve("overtake-checker"))}/escape.js`);

function read(file) {
  try {
    return fs.readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

function descendants(pid) {
  const children = read(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  return children.flatMap((child) => [child, ...descendants(child)]);
}

const isRunningChecker = (pid) => /^\d+ \(overtake\) [^Z]/.test(read(`/proc/${pid}/stat`));

for (const [name, program, args] of [
  ["node:test", process.execPath, ["--test", fixture("endless.js")]],
  ["vitest", "vitest", ["run", "--root", fixture("endless")]],
]) {
  test(`the checker ends when ${name} is killed`, async () => {
    const runner = spawn(program, args, { env: { ...process.env, NODE_TEST_CONTEXT: undefined }, stdio: "ignore" });
    let checker;
    while (!(checker = descendants(runner.pid).find(isRunningChecker))) {
      assert.equal(runner.exitCode, null);
      await sleep(50);
    }
    runner.kill("SIGKILL");
    for (let polls = 0; polls < 600 && isRunningChecker(checker); polls++) await sleep(50);
    const hasSurvived = isRunningChecker(checker);
    if (hasSurvived) process.kill(Number(checker), "SIGKILL");
    assert.ok(!hasSurvived);
  });
}

test("findings hold only the variables that are given", async () => {
  Object.assign(process.env, { NODE_ENV: "not-for-upload", API_KEY: "not-for-upload" });
  const { traces } = await check(addRacily, { env: { MODE: "given-on-purpose" }, redis: true }).catch((it) => it);
  const folder = path.dirname(traces[0]);
  const saved = fs.readdirSync(folder).map((file) => read(path.join(folder, file))).join();
  assert.match(saved, /given-on-purpose/);
  assert.doesNotMatch(saved, /not-for-upload/);
});

test("a refusal in the setup is not checkable", async (t) => {
  // Only the test process has this server, and its clients learn the path from the variable.
  if (!process.env.OUTSIDE) {
    process.env.OUTSIDE = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "outside-")), "socket");
    const server = net.createServer().listen(process.env.OUTSIDE);
    t.after(() => server.close(() => fs.rmSync(path.dirname(process.env.OUTSIDE), { recursive: true })));
  }
  const setup = () => void net.connect(process.env.OUTSIDE);
  await assert.rejects(check(addRacily, { setup, redis: true }), { name: "NotCheckable", message: /Unix\s+socket/ });
});

test("a folder that cannot be created names the option", async () => {
  await assert.rejects(check(addRacily, { out: __filename, redis: true }), /cannot write.*the option `out`/);
});

test("text cannot start a workflow command", () => {
  assert.equal(forLog("a\n ::b\u2028::c ##[d]\r\t"), "a\n \\u003a:b\\u2028::c ##\\u005bd]\\u000d\t");
});
