// Runs a check from the test process: writes its files, runs the binary and maps the exit code.
"use strict";

const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const { fileURLToPath } = require("node:url");
const binary = require("./binary.js");
const { Inconclusive, NotCheckable, OvertakeError, Violation } = require("./errors.js");
const { forLog } = require("./escape.js");
const files = require("./files.js");
const { fingerprintOf, hashesOf } = require("./fingerprint.js");
const { flags } = require("./options.js");
const { scenarioText } = require("./scenario.js");

/** @type {import("./types.js").Runner} */
const runner = "__vitest_worker__" in globalThis ? require("./runners/vitest.js") : require("./runners/node-test.js");

/** @type {Record<string, typeof OvertakeError>} */
const ERRORS = { 1: Violation, 3: Inconclusive, 6: NotCheckable, 130: Inconclusive };
/** The binary takes a setup that it refuses for bad input. */
const [BAD_INPUT, REFUSED_SETUP] = [5, /note:\s+in\s+the\s+setup\s+of/];
const TOO_MANY_ORDERS = /these\s+\d+\s+calls\s+have\s+more\s+than\s+\d+\s+serial\s+orders/;

/**
 * How the checks of each test have ended, in the order of their calls. `null` stands for one that is still running.
 * @type {WeakMap<object, (import("./types.js").Outcome | null)[]>}
 */
const outcomes = new WeakMap();

/**
 * @param {string} name
 * @param {string[]} args
 * @param {AbortSignal} signal
 */
async function execute(name, args, signal) {
  const scratch = fs.mkdtempSync(path.join(os.tmpdir(), "overtake-node-"));
  try {
    const [reportFile, problemFile] = [path.join(scratch, "report.json"), path.join(scratch, "problem")];
    fs.writeFileSync(problemFile, "");
    // The variables of the test runner would make each client report to it, or write a file of coverage.
    const env = { ...process.env, OVERTAKE_PROBLEM_FILE: problemFile, NODE_TEST_CONTEXT: undefined };
    const json = args[2] === "check" ? [`--json-to=${reportFile}`] : [];
    const ended = await binary.execute(name, args.toSpliced(3, 0, ...json), { ...env, NODE_V8_COVERAGE: "" }, signal);
    const problem = fs.readFileSync(problemFile, "utf8").split("\0")[0];
    if (problem) throw new NotCheckable(forLog(problem));
    const report = fs.existsSync(reportFile) ? fs.readFileSync(reportFile, "utf8") : "";
    const [gaveUp, hasNoResult] = ["gave-up", "no-result"].map((note) => fs.existsSync(`${problemFile}.${note}`));
    return { ...ended, gaveUp, hasNoResult, report: report ? JSON.parse(report).scenarios[0] : undefined };
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/**
 * Whether the verdict needs a second search, which allows for calls that skip or fail.
 * @param {import("./types.js").Plan} plan
 * @param {Awaited<ReturnType<typeof execute>>} first
 */
function needsSecondSearch({ invariant, options }, { exit, gaveUp, hasNoResult }) {
  // Each serial order costs a process, so those without some of the calls are added only once they are needed.
  if (options.oneProcess) return exit === 1 && gaveUp;
  // A client without a result may have been matched with one that gives up. Results from the start would clutter
  // counterexamples, and turn off the warning on output.
  const isCompared = !invariant && ![options.without].flat().includes("serial");
  return exit === 0 && isCompared && hasNoResult && (gaveUp || Boolean(options.mayFail));
}

/**
 * @param {import("./types.js").Plan} plan
 * @param {import("./types.js").Test} test
 * @param {(import("./types.js").Outcome | null)[]} earlier
 * @param {AbortSignal} signal
 * @returns {Promise<import("./index.js").Pass>}
 */
async function search(plan, { place, modules }, earlier, signal) {
  binary.locate();
  const { options } = plan;
  const fingerprint = hashesOf(fingerprintOf(plan));
  const trace = plan.trace instanceof URL ? fileURLToPath(plan.trace) : plan.trace;
  const title = place.path.map((step) => step.name).join(" > ") || path.basename(place.file);
  const own = options.name ?? (earlier.length > 0 ? `${title}, check ${earlier.length + 1}` : title);
  const name = trace ? files.scenarioOf(trace) : own.replace(/[\s\p{Cc}]+/gu, " ").trim() || "check";
  const folder = files.folderOf(options.out, own, [path.relative(".", place.file), place.id, earlier.length]);
  const [config, job] = [path.join(folder, "overtake.toml"), path.join(folder, "job.json")];
  /** @type {Omit<import("./types.js").Job, "mayGiveUp">} */
  const contents = { runner: place.runner, path: place.path, argv: place.argv, earlier, fingerprint };
  contents.modules = await modules?.();

  const command = trace
    ? ["replay", "--guard", ...flags(options, "replay"), "--", trace]
    : ["check", `--out=${folder}`, ...flags(options, "check"), "--", name];
  let mayOmit = false;
  /** @param {boolean} mayGiveUp */
  const write = (mayGiveUp) => {
    mayOmit = mayGiveUp;
    files.write(job, JSON.stringify({ ...contents, mayGiveUp }));
    files.write(config, scenarioText(plan, { name, config, job, place, mayOmit }));
  };
  write(false);
  const first = await execute(name, ["--config", config, ...command], signal);
  let ended = first;
  if (needsSecondSearch(plan, first)) {
    if (first.exit !== 0) for (const file of tracesIn(first.report)) fs.rmSync(file, { force: true });
    write(true);
    ended = await execute(name, ["--config", config, ...command], signal);
    // The warnings and notices of a first pass still count, and their traces need its job.
    if (first.exit === 0 && ended.exit === 0 && tracesIn(first.report).length > 0) {
      write(false);
      ended = first;
    }
  }
  if (options.save) files.save(options.save, scenarioText(plan, { name, config: options.save, job, place, mayOmit }));

  const { exit, report, text } = ended;
  if (exit === 0) {
    for (const notice of report?.notices ?? []) show(name, notice);
    return { text, report, traces: tracesIn(report) };
  }
  if (exit === BAD_INPUT && TOO_MANY_ORDERS.test(text)) throw new RangeError(text);
  const message = typeof exit === "number" ? text : `the binary was killed by ${exit}\n${text}`;
  const Kind = exit === BAD_INPUT && REFUSED_SETUP.test(text) ? NotCheckable : (ERRORS[`${exit}`] ?? OvertakeError);
  throw new Kind(message, { report, traces: tracesIn(report) });
}

/**
 * Both test runners print the warnings of a process, and neither fails for one.
 * @param {string} name
 * @param {import("./index.js").Warning} notice
 */
function show(name, { message, help, file }) {
  const detail = forLog(`help: ${help}${file ? `\ntrace: ${file}` : ""}`);
  process.emitWarning(forLog(`${name}: ${message}`), { type: "OvertakeWarning", code: "notice", detail });
}

/** @param {import("./index.js").Report | undefined} report */
function tracesIn(report) {
  const found = report ? [...report.findings, ...report.warnings, ...report.notices] : [];
  return [...new Set(found.flatMap(({ file }) => (file ? [path.resolve(file)] : [])))];
}

/** @type {import("./types.js").Backend["run"]} */
async function run(plan) {
  const test = runner.currentTest();
  const all = outcomes.get(test.key) ?? [];
  outcomes.set(test.key, all);
  const earlier = [...all];
  const at = all.push(null) - 1;

  const abandoned = new AbortController();
  const forgotten = new OvertakeError("the test ended before its check did; write `await check(…)`");
  test.atEnd((hasTimedOut) => {
    if (all[at]) return;
    abandoned.abort();
    if (!hasTimedOut) throw forgotten;
  });
  try {
    const pass = await search(plan, test, earlier, abandoned.signal);
    all[at] = { pass };
    return pass;
  } catch (error) {
    // The test has failed already, and a rejection that nobody awaits would be reported as a second failure.
    if (abandoned.signal.aborted) return new Promise(() => {});
    const { name, message, traces, report } = /** @type {import("./index.js").OvertakeError} */ (error);
    all[at] = { error: { name, message, traces, report } };
    throw error;
  }
}

module.exports = { run };
