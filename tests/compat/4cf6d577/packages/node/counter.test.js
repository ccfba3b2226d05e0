const { once } = require("node:events");
const net = require("node:net");
const { test } = require("node:test");
const { check } = require("overtake-checker");

async function count() {
  const socket = net.connect(6379, "localhost");
  async function send(...words) {
    socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`);
    return Number(String(await once(socket, "data")).slice(1));
  }
  await send("SET", process.env.KEY, String((await send("INCRBY", process.env.KEY, "0")) + 7));
}

test("count", () => check(count, { env: { KEY: "visits" }, redis: true }));
