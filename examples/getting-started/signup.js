const { MongoClient } = require("mongodb");

async function signUp(users, email) {
  if (!(await users.findOne({ email }))) {
    await users.insertOne({ email, plan: "free" });
  }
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
