// An Express handler that sells the last ticket, called through supertest. Usage: node shop.js setup|bug|fix
//
// `bug` reads the stock and then writes it, so two instances of the app can both sell the ticket.
// `fix` lets a script do both in one step.
const express = require("express");
const Redis = require("ioredis");
const request = require("supertest");

const TAKE_ONE = `
if tonumber(redis.call("get", KEYS[1])) < 1 then return 0 end
redis.call("decr", KEYS[1])
return 1`;

const version = process.argv[2];
const redis = new Redis(process.env.REDIS_URL);

async function takeTicket() {
  if (version === "fix") return (await redis.eval(TAKE_ONE, 1, "tickets")) === 1;
  const left = Number(await redis.get("tickets"));
  if (left > 0) await redis.set("tickets", left - 1);
  return left > 0;
}

const app = express().post("/orders", async (_, response) => response.sendStatus((await takeTicket()) ? 201 : 409));

async function main() {
  if (version === "setup") await redis.set("tickets", 1);
  else console.log(`overtake: result ${(await request(app).post("/orders")).status}`);
  await redis.quit();
}

main();
