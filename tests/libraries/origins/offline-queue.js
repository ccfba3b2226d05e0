const Redis = require("ioredis");

async function main() {
  const redis = new Redis(process.env.REDIS_URL);
  const count = Number(await redis.get("count")); // sends get count
  await redis.set("count", count + 1); // sends set count
  redis.disconnect();
}

main();
