// Sells one item through the pool of node-postgres. Usage: with_pg.js setup|bug|fix [RECEIPTS]
// The receipts are inserted concurrently.

const { Pool } = require("pg");

async function main(mode, receipts) {
  const pool = new Pool();
  if (mode === "setup") {
    await Promise.all([pool.query("CREATE TABLE stock (amount int)"), pool.query("CREATE TABLE sale (amount int)")]);
    await pool.query("INSERT INTO stock VALUES ($1)", [10]);
  } else {
    const db = await pool.connect();
    await db.query("BEGIN");
    const { rows } = await db.query("SELECT amount FROM stock" + (mode === "fix" ? " FOR UPDATE" : ""));
    await db.query("UPDATE stock SET amount = $1", [rows[0].amount - 1]);
    await db.query("COMMIT");
    db.release();
    await Promise.all(Array.from({ length: receipts }, (_, at) => pool.query("INSERT INTO sale VALUES ($1)", [at])));
  }
  await pool.end();
}

main(process.argv[2], Number(process.argv[3] ?? 0));
