// `node --test shop.test.js` fails the first test with a counterexample, and passes the second.
const { test } = require("node:test");
const Redis = require("ioredis");
const { check } = require("overtake-checker");
const { sell, sellAtomically } = require("./shop.js");

const redis = new Redis(process.env.REDIS_URL, { lazyConnect: true });
const setup = () => redis.set("tickets", 1);

test("the last ticket is sold once", async () => {
  await check(sell, { args: [redis], clients: 2, setup, redis: true });
});

test("the last ticket is sold once by a script", async () => {
  await check(sellAtomically, { args: [redis], clients: 2, setup, redis: true });
});
