// Basic jobs of mongoose against the server at MONGODB_URI.
"use strict";

const assert = require("node:assert/strict");
const { randomUUID } = require("node:crypto");
const mongoose = require("mongoose");

const schema = new mongoose.Schema(
  {
    code: { type: String, unique: true, sparse: true },
    total: { type: Number, default: 0, index: true },
    lines: [{ sku: String, amount: Number }],
    parent: { type: mongoose.Schema.Types.ObjectId, ref: "Order" },
  },
  { optimisticConcurrency: true, timestamps: true },
);

async function indexes(Order) {
  await Order.create([{}, {}, { code: "a" }]);
  await assert.rejects(Order.create({ code: "a" }), { code: 11000, keyValue: { code: "a" } });
  assert.deepEqual(await Order.syncIndexes(), []);
}

async function queries(Order) {
  const parent = await Order.create({ code: "First", lines: [{ sku: "x", amount: 1 }, { sku: "y", amount: 1 }] });
  await Order.create({ code: "Second", parent });
  await Order.updateOne({ "lines.sku": "y" }, { $inc: { "lines.$.amount": 2 } });
  const child = await Order.findOne({ code: /^sec/i }).populate("parent").lean();
  assert.deepEqual(child.parent.lines.map((line) => line.amount), [1, 3]);
  assert.deepEqual((await Order.distinct("lines.sku")).sort(), ["x", "y"]);
  assert.equal(await Order.countDocuments(), 2);
}

async function upserts(Order) {
  const options = { upsert: true, returnDocument: "after", includeResultMetadata: true };
  for (const total of [1, 2]) {
    const result = await Order.findOneAndUpdate({ code: "a" }, { $inc: { total: 1 } }, options);
    assert.equal(result.value.total, total);
    assert.equal(result.lastErrorObject.updatedExisting, total > 1);
  }
}

async function optimisticConcurrency(Order) {
  const first = await Order.create({});
  const second = await Order.findById(first.id);
  await first.set({ total: 1 }).save();
  await assert.rejects(second.set({ total: 2 }).save(), { name: "VersionError" });
}

async function transactions(Order) {
  await Order.create({});
  const add = async (session) => {
    const order = await Order.findOne().session(session);
    order.total += 1;
    await order.save();
  };
  await Promise.all([add, add, add].map((job) => Order.db.transaction(job)));
  assert.equal((await Order.findOne()).total, 3);
}

async function main() {
  assert.ok(process.env.MONGODB_URI, "MONGODB_URI is not set");
  await mongoose.connect(process.env.MONGODB_URI, { dbName: `jobs-${randomUUID()}` });
  try {
    const Order = mongoose.model("Order", schema);
    await Order.init();
    for (const job of [indexes, queries, upserts, optimisticConcurrency, transactions]) {
      await Order.deleteMany({});
      await job(Order);
      console.log(`ok ${job.name}`);
    }
    await mongoose.connection.dropDatabase();
  } finally {
    await mongoose.disconnect();
  }
}

main().catch((error) => {
  console.error(error);
  process.exitCode = 1;
});
