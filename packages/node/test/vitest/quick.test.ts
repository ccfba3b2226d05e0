import { Key, notify, redis, visit } from "@app/counter";
import { Violation, check } from "overtake-checker";
import { beforeEach, describe, expect, test, vi } from "vitest";

vi.mock("./app/mailer", () => ({ send: () => "mocked" }));

test("a function from a TypeScript module loses an update", async ({ task }) => {
  await expect(check(visit, { args: [1], redis: true })).rejects.toBeInstanceOf(Violation);
  expect(task.timeout).toBeGreaterThan(5_000);
});

describe.each([{ start: 10 }])("from $start", ({ start }) => {
  let fromHook = 0;
  beforeEach(() => void (fromHook = start));

  test.each([1, 2])("case %i reaches its own closure, and `expect` works in an invariant", async (amount) => {
    const client = () => redis("incrby", Key.Visits, fromHook + amount);
    const invariant = async () => expect(await redis("get", Key.Visits)).toBe(process.env.FROM_SETUP_FILE);
    const failure = new RegExp(`expected\\s+'${start + amount}'\\s+to\\s+be\\s+'yes'`);
    await expect(check(client, { clients: 1, invariant, redis: true })).rejects.toThrow(failure);
  });
});

test("a client has the test's mocks, and the lines of the source", async () => {
  await expect(check(notify, { clients: 1, redis: true })).rejects.toThrow(/mocked[^]*counter\.ts:21:/);
});

test("a module can be imported in the client", async () => {
  const client = async () => (await import("./app/counter")).redis("incr", "n");
  expect((await check(client, { redis: true })).report?.verdict).toBe("proved");
});

test.concurrent("a concurrent test is refused", async () => {
  await expect(check(notify, { redis: true })).rejects.toThrow(/remove `concurrent`/);
});
