// The serial orders of calls that share a process.
"use strict";

/** Each order starts a process. */
const FEW_ORDERS = 16;

/**
 * The distinct orders of some calls, as indices of their groups.
 * @param {number[]} counts The number of calls in each group.
 * @param {boolean} mayOmit Whether an order may leave calls out.
 * @returns {Generator<number[]>}
 */
function* orders(counts, mayOmit) {
  if (mayOmit || counts.every((count) => count === 0)) yield [];
  for (const [group, count] of counts.entries()) {
    if (count === 0) continue;
    for (const rest of orders(counts.with(group, count - 1), mayOmit)) yield [group, ...rest];
  }
}

/**
 * The groups of calls whose results are sorted. That saves the orders which only swap identical calls, but results with
 * random words have no stable order. So each call is a group of its own while the orders are few.
 * @param {import("./types.js").Plan} plan
 * @param {boolean} mayOmit
 */
function groupsFor({ groups, options }, mayOmit) {
  if (!options.oneProcess) return groups;
  const single = groups.flatMap(({ call, count }) => Array.from({ length: count }, () => ({ call, count: 1 })));
  const all = orders(single.map(({ count }) => count), mayOmit);
  for (let seen = 0; seen <= FEW_ORDERS; seen++) if (all.next().done) return single;
  return groups;
}

module.exports = { groupsFor, orders };
