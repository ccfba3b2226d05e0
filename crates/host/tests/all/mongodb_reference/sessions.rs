//! Two interleaved sessions with transactions and retryable writes, and a third client without a session.

use bson::{Bson, Document, doc};
use overtake_host::mongodb::Server;
use overtake_sim::time::Rng;

use super::rules::{Session, index, insert, update, with};
use super::{Names, Real, code};
use crate::real::compare;

const LENGTH: usize = 30;

#[test]
#[ignore = "needs mongod --replSet at MONGODB_URI"]
fn interleaved_transactions_get_the_same_replies() {
    let mut real = Real::from_environment();
    let database = format!("sessions-{}", std::process::id());
    compare("MONGODB", 6000, LENGTH, |seed| {
        let mut sessions = [Session::new(), Session::new()];
        let mut pair = Pair { real: &mut real, simulated: Server::default(), database: &database, log: Vec::new() };
        let result = sequence(&mut pair, &mut sessions, &mut Rng::new(seed));
        let log = pair.log.join("\n");
        for session in sessions {
            real.answer(&session.abort());
        }
        result.map_err(|difference| format!("{log}\n\nMONGODB_SEED={seed}, {difference}"))
    });
    real.answer(&doc! { "dropDatabase": 1, "$db": database });
}

struct Pair<'a> {
    real: &'a mut Real,
    simulated: Server,
    database: &'a str,
    log: Vec<String>,
}

impl Pair<'_> {
    /// Sends a command to both servers, and returns its error code.
    fn run(&mut self, client: usize, mut command: Document) -> Result<i32, String> {
        let shown: Document = command.clone().into_iter().filter(|(field, _)| field != "lsid").collect();
        command.entry("$db").or_insert(self.database.into());
        // If the simulated server blocks, the real one must run into a time limit.
        let simulated = self.simulated.answer(command.clone()).unwrap_or_else(|| {
            command.insert("maxTimeMS", 30);
            doc! { "ok": 0.0, "code": 50 }
        });
        // If only the real one blocks, the test shows the sequence.
        command.entry("maxTimeMS").or_insert(10_000.into());
        let real = self.real.answer(&command);
        let result = code(&real);
        self.log.push(format!("{client}: {shown} => {result}"));
        let [real, simulated] = [real, simulated].map(|reply| {
            let labels = reply.get("errorLabels").cloned().unwrap_or(Bson::Null);
            format!("{} {labels} {}", code(&reply), Names::default().plain(reply.clone()))
        });
        if real == simulated { Ok(result) } else { Err(format!("{shown}\nreal      {real}\nsimulated {simulated}")) }
    }
}

/// A write to one of few documents with few values, so that conflicts and no-ops are frequent. `u` is unique.
/// Only transactions upsert: they never block, and MongoDB 8.3 ignores `maxTimeMS` while an upsert is blocked.
fn write(rng: &mut Rng, in_transaction: bool) -> Document {
    let (id, v, u) = (rng.pick(&[1, 2, 3]), rng.pick(&[0, 1]), rng.pick(&[1, 2, 3, 4]));
    match rng.below(9) {
        0 | 1 => insert(doc! { "_id": id, "v": v, "u": u }),
        2 => update(doc! { "_id": id }, doc! { "$inc": { "v": v } }),
        3 => update(doc! { "_id": id, "v": rng.pick(&[0, 1]) }, doc! { "$set": { "v": v } }),
        4 => update(doc! { "_id": id }, doc! { "$set": { "u": u } }),
        5 => update(doc! { "_id": id }, doc! { "v": v, "u": id }),
        6 => doc! { "delete": "c", "deletes": [{ "q": { "_id": id }, "limit": 1 }] },
        _ => doc! {
            "findAndModify": "c", "query": { "_id": id }, "update": { "$set": { "v": v } },
            "upsert": in_transaction && rng.chance(0.5), "new": rng.chance(0.5),
        },
    }
}

fn read() -> Document {
    doc! { "find": "c", "sort": { "_id": 1 } }
}

fn sequence(pair: &mut Pair<'_>, sessions: &mut [Session; 2], rng: &mut Rng) -> Result<(), String> {
    let unjournaled = |command| with(command, doc! { "writeConcern": { "w": 1 } });
    pair.real.answer(&doc! { "delete": "c", "deletes": [{ "q": {}, "limit": 0 }], "$db": pair.database });
    pair.run(2, index(doc! { "key": { "u": 1 }, "name": "u", "unique": true }))?;
    for id in [1, 2] {
        pair.run(2, unjournaled(insert(doc! { "_id": id, "v": 0, "u": id })))?;
    }
    let mut is_open = [false; 2];
    for _ in 0..LENGTH {
        let client = rng.pick(&[0, 0, 1, 1, 2]);
        if let Some(session) = sessions.get_mut(client) {
            let statement = if rng.chance(0.25) { read() } else { write(rng, true) };
            let (command, stays_open) = match (is_open[client], rng.below(16)) {
                // A write that times out early on a busy server would not abort the transaction of its session.
                (_, 0) if is_open != [true, true] => (session.retryable(unjournaled(write(rng, false))), false),
                (false, _) | (true, 1) => (session.begin(statement), true),
                (true, 2..=4) => (session.commit(), false),
                (true, 5) => (session.abort(), false),
                (true, _) => (session.then(statement), true),
            };
            let succeeded = pair.run(client, command.clone())? == 0;
            // Sometimes a client repeats its last command, or carries on after an error.
            if !stays_open && rng.chance(0.3) {
                pair.run(client, command)?;
            }
            is_open[client] = stays_open && (succeeded || rng.chance(0.3));
        } else {
            pair.run(client, unjournaled(write(rng, false)))?;
        }
        pair.run(2, read())?;
        pair.log.pop();
    }
    Ok(())
}
