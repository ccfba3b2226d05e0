const { MongoClient } = require("mongodb");

async function signUp(users, email) {
  await users.createIndex({ email: 1 }, { unique: true });
  await users.updateOne({ email }, { $setOnInsert: { plan: "free" } }, { upsert: true });
}

async function main() {
  const client = await MongoClient.connect(process.env.MONGODB_URI);
  try {
    await signUp(client.db("app").collection("users"), "a@example.com");
  } finally {
    await client.close();
  }
}

main();
