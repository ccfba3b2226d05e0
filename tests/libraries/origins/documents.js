const { MongoClient } = require("mongodb");

async function main() {
  const client = await MongoClient.connect(process.env.MONGODB_URI);
  const users = client.db("app").collection("users");
  const known = await users.findOne({ name: "a" }); // sends find
  if (!known) await users.insertOne({ name: "a" }); // sends insert
  await client.close();
}

main();
