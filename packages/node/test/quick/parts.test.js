const assert = require("node:assert/strict");
const path = require("node:path");
const { test } = require("node:test");

const source = path.dirname(require.resolve("overtake-checker"));
const { Conversation } = require(`${source}/client/conversation.js`);
const { plannedOrder } = require(`${source}/client/order.js`);
const { resultText, sorted } = require(`${source}/value-text.js`);

class ObjectId {
  #hex;
  constructor(hex) {
    this.#hex = hex;
  }
  toHexString() {
    return this.#hex;
  }
}

test("different results have different texts, each in one line", () => {
  const values = [
    ...[undefined, null, true, 0, -0, 1, 1n, NaN, Infinity].flatMap((value) => [value, [value], { value }]),
    ...["undefined", "null", "true", "1", "1n", "NaN", "", " ", "a", "a ", "a b", "a\nb", "a\\nb", '"a"', "[]"],
    ...[[], {}, ["a", "b"], ["a, b"], { "a: 1, b": 2 }, { a: 1, b: 2 }, new Set(), new Set([1]), new Map()],
    ...[new Map([[1, 2]]), new Map([["1", 2]]), new Date(0), new Date(1), new Date(0).toISOString(), /a/],
    ...[new ObjectId("ab"), new ObjectId("ac"), "ab", Buffer.from("a"), new Uint8Array([97]), Symbol("a")],
    ...[new Error("a"), new Error("b"), new TypeError("a"), new URL("a:b"), new URL("a:c"), "overtake: mark holds"],
  ];
  const texts = values.map(resultText);
  assert.deepEqual(texts.filter((text, at) => texts.indexOf(text) !== at || /\n|overtake:/.test(text)), []);
});

test("a result has its getters, and the properties that are no items", () => {
  class Ticket {
    #won;
    id = 1;
    constructor(won) {
      this.#won = won;
    }
    get won() {
      return this.#won;
    }
  }
  class Rows extends Array {}
  const makers = [
    (won) => new Ticket(won),
    (won) => new Error("a", { cause: won }),
    (won) => ({ [Symbol("won")]: won }),
    (won) => Object.defineProperty({}, "won", { value: won }),
    (won) => (won ? new Rows() : []),
    ...[Array, Map, Set, Uint8Array, String].map((Type) => (won) => Object.assign(new Type(), { won })),
  ];
  for (const make of makers) assert.notEqual(resultText(make(true)), resultText(make(false)));
  assert.equal(resultText(new Ticket(true)), "Ticket{id: 1, won: true}");
  const plain = [[1], Buffer.from("a"), /a/, new Map(), new URLSearchParams("a=1")];
  assert.equal(resultText(plain), '[[1], Buffer(61), RegExp("/a/"), Map{}, URLSearchParams("a=1")]');
});

test("equal results have the same text", () => {
  const one = { a: new Set([1, 2]), b: new Map([["x", 1], ["y", 2]]) };
  assert.equal(resultText(one), resultText({ b: new Map([["y", 2], ["x", 1]]), a: new Set([2, 1]) }));
});

test("a result with invisible contents is refused", () => {
  const cycle = {};
  cycle.self = cycle;
  class Secret {
    #won = true;
    id = 1;
    hasWon() {
      return this.#won;
    }
  }
  for (const value of [cycle, [() => {}], { later: Promise.resolve() }, new WeakMap(), new Secret()]) {
    assert.throws(() => resultText(value), /it contains/);
  }
});

test("generated ids do not decide the order of results", () => {
  const [first, second] = [`${"f".repeat(24)} n=1`, `${"0".repeat(24)} n=2`];
  assert.deepEqual(sorted([second, first]), [first, second]);
  assert.deepEqual(sorted(["Ab-cD_efGh n=2", "zk3x9qwv1p n=1"]), ["zk3x9qwv1p n=1", "Ab-cD_efGh n=2"]);
});

/** The plan of one process that calls "a" so many times, and then "b". */
function callsOf(count) {
  return { groups: [{ call: "a", count }, { call: "b", count: 1 }], options: { oneProcess: true } };
}

test("the kinds that the binary has planned become the groups", (t) => {
  t.after(() => delete process.env.OVERTAKE_CALL_KINDS);
  process.env.OVERTAKE_CALL_KINDS = "0,0,0,1";
  assert.deepEqual(plannedOrder(callsOf(3), [0, 3, 1, 2]), { groups: callsOf(3).groups, order: [0, 1, 0, 0] });
  process.env.OVERTAKE_CALL_KINDS = "0,1,2";
  const groups = ["a", "a", "b"].map((call) => ({ call, count: 1 }));
  assert.deepEqual(plannedOrder(callsOf(2), [2, 1, 0]), { groups, order: [2, 1, 0] });
});

test("the orders in a file of 0.1.3 name single calls only if there are at most three", () => {
  assert.equal(plannedOrder(callsOf(2), [2, 1, 0]).groups.length, 3);
  assert.deepEqual(plannedOrder(callsOf(3), [0, 1, 0, 0]), { groups: callsOf(3).groups, order: [0, 1, 0, 0] });
});

test("a connection to Redis waits for each reply of a pipeline, however it is split", () => {
  const conversation = new Conversation();
  assert.deepEqual(conversation.sent("*1\r\n$4\r\nping\r\n*2\r\n$4\r\nincr\r\n$1\r\nn\r\n"), ["INCR"]);
  for (const byte of "*2\r\n$4\r\n\r\n:1\r\n$-1\r\n>2\r\n$7\r\nmessage\r\n+a\r\n:1\r\n") {
    assert.ok(conversation.isWaiting());
    conversation.received(byte);
  }
  assert.ok(!conversation.isWaiting());
});

test("a connection to PostgreSQL waits for the end of each query of a pipeline", () => {
  const [sync, ready] = ["S\0\0\0\x04", "Z\0\0\0\x05I"];
  const conversation = new Conversation();
  conversation.sent("\0\0\0\x09\0\x03\0\0\0");
  conversation.received(`R\0\0\0\x08\0\0\0\0${ready}`);
  assert.ok(!conversation.isWaiting());
  conversation.sent(`Q\0\0\0\x06;\0${sync}`);
  for (const byte of `C\0\0\0\x06Z\0${ready}${ready}`) {
    assert.ok(conversation.isWaiting());
    conversation.received(byte);
  }
  assert.ok(!conversation.isWaiting());
});

test("writes to other servers are recognised", () => {
  const mongodb = (command) => `${"\0".repeat(12)}\xdd\x07\0\0${"\0".repeat(9)}\x02${command}\0`;
  const sent = (bytes) => new Conversation().sent(bytes);
  assert.deepEqual([mongodb("insert"), "Q\0\0\0\x10TRUNCATE t\0", "flush_all\r\n"].flatMap(sent), [
    "insert",
    "TRUNCATE",
    "flush_all",
  ]);
  assert.deepEqual([mongodb("createIndexes"), "Q\0\0\0\x10select 1 for update \0", "get a\r\n"].flatMap(sent), []);
});
