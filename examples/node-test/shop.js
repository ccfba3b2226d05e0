// The code under test: it sells tickets while any are left.

async function sell(redis) {
  const left = Number(await redis.get("tickets"));
  if (left < 1) return "sold out";
  await redis.set("tickets", left - 1);
  return "sold";
}

const TAKE_ONE = `
if tonumber(redis.call("get", KEYS[1])) < 1 then return 0 end
redis.call("decr", KEYS[1])
return 1`;

async function sellAtomically(redis) {
  return (await redis.eval(TAKE_ONE, 1, "tickets")) ? "sold" : "sold out";
}

module.exports = { sell, sellAtomically };
