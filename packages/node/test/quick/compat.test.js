// The folder of a check that an earlier release has written still replays. `.ci/node-package` has copied it.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const path = require("node:path");
const { test } = require("node:test");
const { run } = require("../run.js");

test("a job of 0.1.3 replays", async () => {
  const folder = "compat/findings/count-0a4369df";
  const config = path.join(folder, "moved.toml");
  const recorded = fs.readFileSync(path.join(folder, "overtake.toml"), "utf8");
  const moved = recorded.replace("/usr/bin/node", process.execPath).replace("./node_modules", "../node_modules");
  fs.writeFileSync(config, moved);
  const trace = path.join(folder, "count--the-final-data-is-that-of-a-serial-order.trace");
  const { exit, text } = await run(process.env.OVERTAKE_BINARY, ["--config", config, "replay", trace]);
  assert.equal(exit, 0, text);
  assert.match(text, /SET visits 7/);
});
