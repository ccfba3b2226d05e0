// The five races and the optimistic lock of Marco Schumacher's talk "Race conditions in distributed systems".
// Usage: node basket.js OPERATION. Each operation that has a race is followed by its fix.
const assert = require("node:assert/strict");
const { randomUUID } = require("node:crypto");
const { MongoClient } = require("mongodb");

const LEGACY = new Date("2021-01-01");
const MAX_ATTEMPTS = 100;

const operations = {
  async setup(db) {
    await db.collection("items").insertOne({ guid: "a", itemId: "apple", amount: 1, version: 1 });
    await db.collection("items").createIndex({ itemId: 1 }, { unique: true });
    await db.collection("users").insertOne({ guid: "u", createdOn: new Date("2020-06-01") });
    await db.collection("payments").insertOne({ guid: "p", completedBy: null });
  },

  // 1 and 2: read the amount, and write it back.
  async replace(db) {
    const item = await db.collection("items").findOne({ guid: "a" });
    item.amount++;
    await db.collection("items").replaceOne({ guid: "a" }, item);
  },
  async set(db) {
    const item = await db.collection("items").findOne({ guid: "a" });
    await db.collection("items").updateOne({ guid: "a" }, { $set: { amount: item.amount + 1 } });
  },
  async increment(db) {
    await db.collection("items").updateOne({ guid: "a" }, { $inc: { amount: 1 } });
  },

  // 3: insert the item unless it is there.
  async findOrInsert(db) {
    const items = db.collection("items");
    const item = await items.findOne({ itemId: "pear" });
    if (item) {
      await items.updateOne({ guid: item.guid }, { $inc: { amount: 1 } });
    } else {
      await items.insertOne({ guid: randomUUID(), itemId: "pear", amount: 1 });
    }
  },
  async upsert(db) {
    const update = { $inc: { amount: 1 }, $setOnInsert: { guid: randomUUID() } };
    await db.collection("items").updateOne({ itemId: "pear" }, update, { upsert: true });
  },

  // 4: decide on a field, then write. That is a race only if something changes the field, as `registerAgain` does.
  async flagAfterRead(db) {
    const user = await db.collection("users").findOne({ guid: "u" });
    if (user && user.createdOn < LEGACY) {
      await db.collection("users").updateOne({ guid: "u" }, { $set: { legacy: true } });
    }
  },
  async flagByFilter(db) {
    await db.collection("users").updateOne({ guid: "u", createdOn: { $lt: LEGACY } }, { $set: { legacy: true } });
  },
  async registerAgain(db) {
    const fields = { createdOn: new Date("2024-06-01"), legacy: false };
    await db.collection("users").updateOne({ guid: "u" }, { $set: fields });
  },

  // 5: close the open payments, while a customer completes one.
  async closeAfterRead(db) {
    const open = await db.collection("payments").find({ completedBy: null }).toArray();
    const filter = { guid: { $in: open.map((payment) => payment.guid) } };
    await db.collection("payments").updateMany(filter, { $set: { completedBy: "force" } });
  },
  async closeByFilter(db) {
    await db.collection("payments").updateMany({ completedBy: null }, { $set: { completedBy: "force" } });
  },
  async pay(db) {
    await db.collection("payments").updateOne({ completedBy: null }, { $set: { completedBy: "customer", paid: true } });
  },

  // The optimistic lock: replace the document only if its version is unchanged.
  async optimisticOnce(db) {
    await replaceIfUnchanged(db.collection("items"));
  },
  async optimistic(db) {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (await replaceIfUnchanged(db.collection("items"))) return;
    }
    throw new Error("too many conflicts");
  },
  async checkBothAdded(db) {
    assert.equal((await db.collection("items").findOne({ guid: "a" })).amount, 3);
  },
};

async function replaceIfUnchanged(items) {
  const item = await items.findOne({ guid: "a" });
  const updated = { ...item, amount: item.amount + 1, version: item.version + 1 };
  const result = await items.replaceOne({ _id: item._id, version: item.version }, updated);
  return result.modifiedCount > 0;
}

async function main() {
  const client = await MongoClient.connect(process.env.MONGODB_URI);
  try {
    await operations[process.argv[2]](client.db("shop"));
  } finally {
    await client.close();
  }
}

main();
