//! The simulated MongoDB beside a real one: the same random commands, the same replies.
//!
//! Not compared: the text of errors, what depends on the server's optimiser (which index it takes, which equality of a
//! filter an upsert writes first), decimals, time and replication. Only `sessions` and `rules` compare all error codes.

mod draw;
mod refusals;
mod rules;
mod sessions;

use std::collections::HashMap;
use std::io::{Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

use bson::oid::ObjectId;
use bson::{Bson, Document, doc};
use overtake_host::mongodb::{Asked, Server, message, next};
use overtake_sim::time::Rng;

use super::real::{compare, connect, simulated};

/// Commands in a sequence, after which both servers are emptied.
const LENGTH: usize = 40;

#[test]
#[ignore = "needs mongod --replSet at MONGODB_URI"]
fn the_simulated_server_answers_as_a_real_one() {
    let mut real = Real::from_environment();
    compare("MONGODB", 20_000, LENGTH, |seed| sequence(&mut real, seed));
}

#[test]
fn a_lock_can_last_for_a_while() {
    let server = Server::default();
    let ask = |command: Document| server.answer(command).expect("nobody is in the way");
    let expires = doc! { "key": { "until": 1 }, "name": "until", "expireAfterSeconds": 0 };
    assert_eq!(ask(doc! { "createIndexes": "locks", "indexes": [expires], "$db": "shop" }), doc! { "ok": 1.0 });
    let later = |unit: &str, amount: Bson| {
        let until = doc! { "$dateAdd": { "startDate": "$$NOW", "unit": unit, "amount": amount } };
        let update = vec![doc! { "$set": { "from": "$$NOW", "until": until } }];
        let taken = ask(
            doc! { "findAndModify": "locks", "query": { "_id": "a" }, "update": update, "upsert": true, "new": true, "$db": "shop" },
        );
        let lock = taken.get_document("value").ok()?.clone();
        Some(lock.get_datetime("until").ok()?.timestamp_millis() - lock.get_datetime("from").ok()?.timestamp_millis())
    };
    assert_eq!(later("millisecond", 30_000.into()), Some(30_000));
    assert_eq!(later("week", Bson::Double(-1.0)), Some(-604_800_000));
    assert_eq!(later("second", Bson::Null), None, "it is null");
    assert_eq!(later("second", 1.5.into()), None, "it is an error");
}

/// Found where random commands differed, and asked of MongoDB 8.3.
#[test]
fn some_documents_are_written_anew_in_which_nothing_changes() {
    let modified = |document: Document, update: Bson| {
        let server = Server::default();
        let ask = |command: Document| server.answer(command).expect("nobody is in the way");
        ask(doc! { "insert": "c", "documents": [document], "$db": "shop" });
        let one = |update| ask(doc! { "update": "c", "updates": [{ "q": {}, "u": update }], "$db": "shop" });
        one(update).get_i32("nModified").expect("a number")
    };
    assert_eq!(modified(doc! { "_id": 1, "a": 2 }, doc! { "a": 2 }.into()), 1);
    assert_eq!(modified(doc! { "_id": 1, "a": 2 }, doc! { "_id": 1, "a": 2 }.into()), 0);
    assert_eq!(modified(doc! { "_id": 1 }, doc! {}.into()), 0);
    assert_eq!(modified(doc! { "_id": 1, "a": 2 }, vec![doc! { "$replaceWith": { "a": 2 } }].into()), 1);
    assert_eq!(modified(doc! { "_id": 1, "a": 2 }, vec![doc! { "$set": { "a": 2 } }].into()), 0);
    assert_eq!(modified(doc! { "_id": 1, "l": [Bson::Null] }, doc! { "$unset": { "l.0": "" } }.into()), 1);
    assert_eq!(modified(doc! { "_id": 1, "l": [Bson::Null] }, doc! { "$unset": { "l.1": "" } }.into()), 0);
}

/// A database of this process.
fn database() -> String {
    format!("compared-{}", std::process::id())
}

/// Sends commands until the two differ.
fn sequence(real: &mut Real, seed: u64) -> Result<(), String> {
    let (mut rng, simulated) = (Rng::new(seed), Server::default());
    let (mut story, mut found) = (Vec::new(), Document::new());
    real.answer(&doc! { "drop": "c", "$db": database() });
    let (mut there, mut here) = (Names::default(), Names::default());
    for _ in 0..LENGTH {
        let command = draw::command(&mut rng);
        let look = doc! { "find": "c", "filter": {} };
        for mut command in [command, look] {
            if !command.contains_key("$db") {
                command.insert("$db", database());
            }
            story.push(command.to_string());
            if !["find", "count", "aggregate"].iter().any(|read| command.contains_key(read)) {
                // By default a replica set flushes its journal for each write.
                command.insert("writeConcern", doc! { "w": 1 });
            }
            let answers = (real.answer(&command), simulated.answer(command.clone()).expect("nobody is in the way"));
            let (a, b) = (there.plain(answers.0.clone()), here.plain(answers.1.clone()));
            // Documents are equal in whichever order their fields are, their texts are not.
            if a.to_string() != b.to_string() {
                let last =
                    story.iter().rev().find(|line| !line.contains("\"filter\": {}, \"$db\"")).expect("a command");
                let story = story.join("\n");
                return Err(format!(
                    "{story}\n\nfound     {found}\nMONGODB_SEED={seed}, {last}\nreal      {a}\nsimulated {b}\n{}",
                    answers.0.get_str("errmsg").unwrap_or_default()
                ));
            }
            found = answers.0;
        }
    }
    Ok(())
}

/// The code of a failed command or of its first failed statement; 0 for success.
fn code(reply: &Document) -> i32 {
    let statement = reply.get_array("writeErrors").ok().and_then(|errors| errors[0].as_document());
    statement.unwrap_or(reply).get_i32("code").unwrap_or(0)
}

pub struct Real {
    pub stream: TcpStream,
    pub read: Vec<u8>,
}

impl Real {
    fn simulated() -> Self {
        Self { stream: connect(simulated("mongodb", 0)), read: Vec::new() }
    }

    /// Connects to `MONGODB_URI`, and initiates a replica set of one there if necessary.
    fn from_environment() -> Self {
        const ALREADY_INITIALIZED: i32 = 23;
        static INITIATE: std::sync::Once = std::sync::Once::new();
        let url = std::env::var("MONGODB_URI").expect("MONGODB_URI names a mongod that was started with --replSet");
        let place = url.trim_start_matches("mongodb://").split(['/', '?']).next().expect("a host with its port");
        let address = place.to_socket_addrs().ok().and_then(|mut all| all.next()).expect("a host with its port");
        let mut real = Self { stream: connect(address), read: Vec::new() };
        INITIATE.call_once(|| {
            let reply = real.answer(&doc! { "replSetInitiate": {}, "$db": "admin" });
            assert!([0, ALREADY_INITIALIZED].contains(&code(&reply)), "{reply}");
            let is_primary = |_| {
                std::thread::sleep(Duration::from_millis(100));
                real.answer(&doc! { "hello": 1, "$db": "admin" }).get_bool("isWritablePrimary").unwrap()
            };
            assert!((0..600).any(is_primary), "{url} does not become primary");
        });
        real
    }

    pub fn answer(&mut self, command: &Document) -> Document {
        self.exchange(&message(Asked::default(), command))
    }

    fn exchange(&mut self, request: &[u8]) -> Document {
        self.stream.write_all(request).expect("the server listens");
        let mut buffer = [0; 4096];
        loop {
            if let Some((_, reply)) = next(&mut self.read) {
                return reply;
            }
            let read = self.stream.read(&mut buffer).expect("the server answers");
            assert!(read > 0, "the server has closed the connection");
            self.read.extend(&buffer[..read]);
        }
    }
}

/// Ids that the server has drawn, by their first appearance.
#[derive(Default)]
struct Names(HashMap<ObjectId, i32>);

impl Names {
    /// The reply without what each server says in its own way.
    fn plain(&mut self, reply: Document) -> Document {
        const KEPT: [&str; 13] = [
            "lastErrorObject",
            "ok",
            "n",
            "nModified",
            "upserted",
            "value",
            "cursor",
            "writeErrors",
            "nErrors",
            "nInserted",
            "nMatched",
            "nUpserted",
            "nDeleted",
        ];
        let errors = reply.get_array("writeErrors").into_iter().flatten().filter_map(Bson::as_document);
        let errors: Vec<Bson> =
            errors.map(|error| doc! { "index": error.get("index"), "is": kind(error) }.into()).collect();
        let mut plain = Document::new();
        if reply.contains_key("code") {
            plain.insert("is", kind(&reply));
        }
        for (field, value) in reply.into_iter().filter(|(field, _)| KEPT.contains(&field.as_str())) {
            // A cursor by its documents alone.
            let value = value.as_document().and_then(|cursor| cursor.get("firstBatch").cloned()).unwrap_or(value);
            plain.insert(field, self.renamed(value));
        }
        if !errors.is_empty() {
            plain.insert("writeErrors", errors);
        }
        // In one order.
        let mut fields: Vec<_> = plain.into_iter().collect();
        fields.sort_by(|a, b| a.0.cmp(&b.0));
        fields.into_iter().collect()
    }

    fn renamed(&mut self, value: Bson) -> Bson {
        match value {
            Bson::ObjectId(id) => {
                let next = self.0.len() as i32;
                Bson::String(format!("id {}", self.0.entry(id).or_insert(next)))
            }
            Bson::Array(list) => Bson::Array(list.into_iter().map(|value| self.renamed(value)).collect()),
            Bson::Document(error) if error.contains_key("errmsg") => {
                doc! { "index": error.get("idx"), "is": kind(&error) }.into()
            }
            Bson::Document(document) => {
                Bson::Document(document.into_iter().map(|(field, value)| (field, self.renamed(value))).collect())
            }
            other => other,
        }
    }
}

/// Errors on which programs depend are told apart.
fn kind(error: &Document) -> &'static str {
    match error.get_i32("code") {
        Ok(11000) => "duplicate key",
        _ => "error",
    }
}
