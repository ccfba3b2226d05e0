// What a process does once it has arrived at its check.
"use strict";

const net = require("node:net");
const { inspect } = require("node:util");
const { SERVER_PORTS } = require("../options.js");
const { resultText, sorted } = require("../value-text.js");
const { errorLine, fail, refuse } = require("./failure.js");
const { Skipped, client, note, tell } = require("./marks.js");
const { textOf } = require("./values.js");

/** @typedef {import("../types.js").Plan} Plan */
/** @typedef {{ group: number, text: string, failure?: string }} Ending */

/** The longest delay of a timer. */
const MAX_DELAY = 2 ** 31 - 1;
const NOTHING = resultText(undefined);
// No value has these texts.
const [NO_RESULT, SUCCEEDED] = ["<no result>", "<succeeded>"];

/**
 * Makes one of several calls in this process. Its failure does not stop the others, as in a web server.
 * @param {Plan} plan
 * @param {number} group
 * @returns {Promise<Ending>}
 */
async function oneOfSeveral({ groups, options }, group) {
  try {
    return { group, text: textOf(await groups[group].call.run()) };
  } catch (error) {
    if (error instanceof Skipped || options.mayFail) note("gave-up");
    if (error instanceof Skipped) return { group, text: NO_RESULT };
    if (options.mayFail) console.error(errorLine(error));
    else fail(error);
    return { group, text: NO_RESULT, failure: errorLine(error) };
  }
}

/**
 * Declares the results in the order of the calls. Identical calls are interchangeable, so theirs are sorted.
 * @param {Plan} plan
 * @param {Ending[]} endings
 * @param {boolean} mayGiveUp
 */
function declare({ groups, options }, endings, mayGiveUp) {
  if (!options.mayFail && endings.some(({ failure }) => failure)) return;
  const texts = groups.flatMap(({ count }, group) => {
    const own = endings.filter((ending) => ending.group === group).map(({ text }) => text);
    return sorted([...own, ...Array(count - own.length).fill(NO_RESULT)]);
  });
  if (!mayGiveUp && texts.every((text) => text === NOTHING)) return;
  const shown = new Map([[NO_RESULT, options.mayFail ? "<failed or skipped>" : "<skipped>"]]);
  if (texts.every((text) => text === NOTHING || text === NO_RESULT)) shown.set(NOTHING, SUCCEEDED);
  tell(`result ${texts.map((text) => shown.get(text) ?? text).join("; ")}`);
}

/**
 * The binary takes a command that never connects for a broken one.
 * @param {Plan} plan
 */
function touchServer({ options }) {
  const port = Object.entries(SERVER_PORTS).find(([server]) => Reflect.get(options, server))?.[1] ?? 0;
  const socket = net.connect(port, "127.0.0.1", () => socket.destroy());
}

/** @type {Record<string, (plan: Plan, groups: number[], mayGiveUp: boolean) => Promise<void>>} */
const roles = {
  async setup({ setup }) {
    await setup?.run();
  },

  async invariant({ invariant }) {
    const verdict = await invariant?.run();
    if (verdict !== undefined && !verdict) throw new Error(`the invariant returned ${inspect(verdict)}`);
  },

  async client({ groups }, [group], mayGiveUp) {
    client.isRunning = true;
    const succeed = () => (mayGiveUp ? tell(`result ${SUCCEEDED}`) : note("no-result"));
    // The function may end the process instead of returning.
    const onExit = (/** @type {number} */ code) => code === 0 && succeed();
    process.once("exit", onExit);
    try {
      const result = await groups[group].call.run();
      if (result === undefined) succeed();
      else tell(`result ${textOf(result)}`);
    } catch (error) {
      if (!(error instanceof Skipped)) throw error;
      note("gave-up");
      tell("mark skipped");
    } finally {
      process.off("exit", onExit);
    }
  },

  async worker({ workers }, [index]) {
    client.isRunning = true;
    await workers[index].run();
    // A worker usually returns once it has started. The end of its role would let the process exit.
    await new Promise(() => setInterval(() => {}, MAX_DELAY));
  },

  async together(plan, _, mayGiveUp) {
    client.isRunning = true;
    const all = plan.groups.flatMap(({ count }, group) => Array(count).fill(group));
    declare(plan, await Promise.all(all.map((group) => oneOfSeveral(plan, group))), mayGiveUp);
  },

  async serial(plan, order, mayGiveUp) {
    client.isRunning = true;
    if (order.length === 0) touchServer(plan);
    const endings = [];
    for (const group of order) endings.push(await oneOfSeveral(plan, group));
    const isComplete = order.length === plan.groups.reduce((sum, { count }) => sum + count, 0);
    if (plan.options.mayFail && isComplete && endings.every(({ failure }) => failure)) {
      refuse(`every call fails, even one after another: ${endings[0].failure}`);
    }
    declare(plan, endings, mayGiveUp);
  },
};

module.exports = { roles };
