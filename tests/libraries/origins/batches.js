const { createClient } = require("redis");

async function main() {
  const redis = await createClient({ url: process.env.REDIS_URL }).connect();
  const count = Number(await redis.get("count")); // sends GET count
  await redis.set("count", count + 1); // sends SET count
  await redis.quit();
}

main();
