// A Redis client that loads much faster than a library. It connects on first use, and never closes its connection.
const net = require("node:net");

const waiting = [];
let socket;

function connect() {
  const { hostname, port } = new URL(process.env.REDIS_URL);
  let input = "";
  return net.connect(port, hostname).on("data", (bytes) => {
    input += bytes;
    for (let reply; (reply = /^(?:\$-1|\$\d+\r\n(.*)|[+:-](.*))\r\n/.exec(input)); ) {
      input = input.slice(reply[0].length);
      waiting.shift()(reply[1] ?? reply[2] ?? null);
    }
  });
}

function redis(...words) {
  socket ??= connect();
  socket.write(`*${words.length}\r\n${words.map((word) => `$${`${word}`.length}\r\n${word}\r\n`).join("")}`);
  return new Promise((resolve) => waiting.push(resolve));
}

async function addRacily(key = "n", amount = 1) {
  await redis("set", key, Number(await redis("get", key)) + amount);
}

async function add(key = "n", amount = 1) {
  await redis("incrby", key, amount);
}

async function appendMany() {
  for (let number = 0; number < 50; number++) await redis("rpush", "list", number);
}

module.exports = { add, addRacily, appendMany, redis };
