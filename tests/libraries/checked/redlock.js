// npm's redlock on every server in REDIS_URLS, with the settings of its README.
const { setTimeout: sleep } = require("node:timers/promises");
const Redis = require("ioredis");
const Redlock = require("redlock");

async function main() {
  const clients = process.env.REDIS_URLS.split(",").map((url) => new Redis(url));
  const redlock = new Redlock(clients, { driftFactor: 0.01, retryCount: 10, retryDelay: 200, retryJitter: 200 });
  const lock = await redlock.lock("locks:account:322456", 1000);
  console.log("overtake: mark holds");
  await sleep(300);
  console.log("overtake: unmark holds");
  await lock.unlock();
  await redlock.quit();
}

main();
