// Compiled and never run: what the types accept, and what they reject.
import { Violation, call, check, criticalSection, guard, skip, type Pass } from "overtake-checker";

const withdraw = async (account: string, amount: number) => (amount > 0 ? account : skip());
const reset = () => {};

const pass: Pass = await check(reset, { redis: true, clients: 3, longestPause: "30s", without: ["output"] });
await check(withdraw, { args: ["a", 80], mongodb: true, setup: reset, invariant: call(withdraw, "a", 0) });
await check([reset, call(withdraw, "a", 80)], { redis: 2, oneProcess: true });
await guard(new URL("file:///a.trace"), withdraw, { args: ["a", 80], redis: true });
const length: number = await criticalSection(async () => pass.text.length);
await check(reset, { redis: true, clients: length }).catch((error) => error instanceof Violation && error.traces[0]);

// @ts-expect-error The arguments are missing.
await check(withdraw, { redis: true });
// @ts-expect-error An argument has the wrong type.
await check(withdraw, { args: ["a", "80"], redis: true });
// @ts-expect-error An argument is missing.
call(withdraw, "a");
// @ts-expect-error The client has been called.
await check(withdraw("a", 80), { redis: true });
// @ts-expect-error There is no such option.
await check(reset, { redis: true, keyExpiry: 1 });
// @ts-expect-error A time needs a unit.
await check(reset, { redis: true, longestPause: 30 });
