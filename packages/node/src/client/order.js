// Reads the binary's plan for the calls that share a process.
"use strict";

/** A file of 0.1.3 lists its orders itself. Up to this many calls, each was a group of its own there. */
const MAX_UNGROUPED_CALLS = 3;

/**
 * The groups of calls whose results are sorted, because no serial order swaps them, and the groups that this process
 * is to call.
 * @param {import("../types.js").Plan} plan
 * @param {number[]} indices The arguments of the role.
 * @returns {{ groups: import("../types.js").Group[], order: number[] }}
 */
function plannedOrder({ groups, options }, indices) {
  if (!options.oneProcess) return { groups, order: indices };
  const calls = groups.flatMap(({ call, count }) => Array.from({ length: count }, () => call));
  const kinds = process.env.OVERTAKE_CALL_KINDS?.split(",").map(Number);
  if (!kinds) {
    const ungrouped = calls.map((call) => ({ call, count: 1 }));
    return { groups: calls.length <= MAX_UNGROUPED_CALLS ? ungrouped : groups, order: indices };
  }
  // The kinds are numbered from 0 without gaps, so each is the index of its group.
  const planned = [...new Set(kinds)].map((kind) => {
    return { call: calls[kinds.indexOf(kind)], count: kinds.filter((other) => other === kind).length };
  });
  return { groups: planned, order: indices.map((index) => kinds[index]) };
}

module.exports = { plannedOrder };
