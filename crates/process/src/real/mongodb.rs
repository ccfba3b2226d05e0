//! MongoDB, as a replica set with one member, so that it has transactions and retryable writes.

use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use bson::spec::BinarySubtype;
use bson::{Bson, Document, doc};
use overtake_host::framing::mongodb::{self as framing, body, request};
use overtake_recipes::client::stores::Value;
use overtake_sim::stores::StoredValue;
use overtake_sim::stores::server::Kind;
use overtake_sim::world::{ServerData, View};

use super::Result;
use super::data::{ANY_ID, Entry, list, masked, quoted, set};
use super::kind::{Clock, RealKind, unexpected};
use super::link::Link;
use super::protocol::{Expect, Expected, Protocol, Request};

/// The fields of a reply that hold its result. The others describe the server, or explain an error.
const RESULTS: &[&str] = &[
    "ok",
    "code",
    "n",
    "nModified",
    "upserted",
    "value",
    "values",
    "lastErrorObject",
    "nErrors",
    "nInserted",
    "nMatched",
    "nUpserted",
    "nDeleted",
];

pub struct MongoDb;

fn ask(admin: &mut Link, database: &str, command: Document) -> Result<Document> {
    let reply = body(&admin.ask(&request(database, command))?);
    if reply.get_f64("ok").is_ok_and(|ok| ok == 1.0) { Ok(reply) } else { Err(unexpected("MongoDB", reply)) }
}

fn documents<'a>(parent: &'a Document, field: &str) -> impl Iterator<Item = &'a Document> + use<'a> {
    parent.get_array(field).into_iter().flatten().filter_map(Bson::as_document)
}

/// All results of a command that opens a cursor.
fn fetch(admin: &mut Link, database: &str, command: Document) -> Result<Vec<Document>> {
    let (mut reply, mut found) = (ask(admin, database, command)?, Vec::new());
    while let Ok(cursor) = reply.get_document("cursor") {
        found.extend(documents(cursor, "firstBatch").chain(documents(cursor, "nextBatch")).cloned());
        let Some(id) = cursor.get_i64("id").ok().filter(|id| *id != 0) else { break };
        let (_, collection) = cursor.get_str("ns").unwrap_or_default().split_once('.').unwrap_or_default();
        reply = ask(admin, database, doc! { "getMore": id, "collection": collection })?;
    }
    Ok(found)
}

/// A date near either server's present is a timestamp.
fn date(millis: i64) -> String {
    const NEAR: u64 = 30 * 24 * 3_600_000;
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as i64;
    let is_timestamp = [now, ServerData::START].iter().any(|present| present.abs_diff(millis) < NEAR);
    if is_timestamp { "<time>".into() } else { bson::DateTime::from_millis(millis).to_string() }
}

fn describe_document(document: &Document) -> String {
    set(document.iter().map(|(name, value)| format!("{}: {}", masked(name.as_bytes()), describe(value))))
}

fn describe(value: &Bson) -> String {
    match value {
        Bson::Document(document) => describe_document(document),
        Bson::Array(values) => list(values.iter().map(describe)),
        Bson::String(text) => quoted(text.as_bytes()),
        Bson::ObjectId(_) => ANY_ID.into(),
        Bson::Binary(binary) if binary.subtype == BinarySubtype::Uuid => ANY_ID.into(),
        Bson::Binary(binary) => {
            masked(binary.bytes.iter().map(|it| format!("{it:02x}")).collect::<String>().as_bytes())
        }
        Bson::DateTime(at) => date(at.timestamp_millis()),
        Bson::Double(number) => number.to_string(),
        Bson::Undefined => "null".into(),
        other => other.to_string(),
    }
}

/// Gives the same text as [`describe`].
fn describe_stored(value: &StoredValue) -> String {
    match value {
        Value::Doc(fields) => {
            set(fields.iter().map(|(name, value)| format!("{}: {}", masked(name.as_bytes()), describe_stored(value))))
        }
        Value::List(values) => list(values.iter().map(describe_stored)),
        // The store marks an `ObjectId` that is part of a text.
        Value::Text(text) => quoted(text.full().as_bytes()).replace(&format!("oid:{ANY_ID}"), ANY_ID),
        Value::Id(_) => ANY_ID.into(),
        Value::Binary(_, digits) => masked(digits.full().as_bytes()),
        Value::Date(at) => date(*at),
        Value::Double(number) => number.0.to_string(),
        Value::Int(number) | Value::Long(number) => number.to_string(),
        Value::Bool(truth) => truth.to_string(),
        Value::Null => "null".into(),
    }
}

fn entry_name(namespace: &str, id: Option<String>) -> String {
    format!("the document {} of {namespace}", id.unwrap_or_default())
}

impl Protocol for MongoDb {
    fn request_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::request_len(bytes)
    }

    fn reply_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::reply_len(bytes)
    }

    fn expect(&self, request: &[u8]) -> Expect {
        if framing::expects_reply(request) { Expect::Reply } else { Expect::Nothing }
    }

    fn is_aside(&self, request: &[u8], _: bool) -> bool {
        const NAMES: [&str; 6] = ["hello", "ismaster", "ping", "buildinfo", "endsessions", "refreshsessions"];
        framing::command(request).keys().next().is_some_and(|name| NAMES.contains(&&*name.to_lowercase()))
    }

    fn is_batch(&self, request: &[u8]) -> bool {
        let command = framing::command(request);
        ["documents", "updates", "deletes", "ops"].iter().any(|field| documents(&command, field).count() > 1)
    }

    fn fence(&self) -> Option<Vec<u8>> {
        Some(request("admin", doc! { "ping": 1 }))
    }

    fn answers(&self, _: &Request, _: &[u8]) -> bool {
        true
    }

    fn describe(&self, request: Option<&Request>, reply: &[u8]) -> String {
        let command = request.map(|request| framing::command(&request.bytes)).unwrap_or_default();
        let reply = body(reply);
        let mut result: Document = reply.clone().into_iter().filter(|(name, _)| RESULTS.contains(&&**name)).collect();
        let only = |document: &Document, names: &[&str]| -> Document {
            document.clone().into_iter().filter(|(name, _)| names.contains(&&**name)).collect()
        };
        if reply.contains_key("writeErrors") {
            let errors = documents(&reply, "writeErrors").map(|error| only(error, &["index", "code"]));
            result.insert("writeErrors", errors.collect::<Vec<_>>());
        }
        if let Ok(cursor) = reply.get_document("cursor") {
            let batch = documents(cursor, "firstBatch").chain(documents(cursor, "nextBatch"));
            let batch = batch.map(|document| match command.keys().next().map(String::as_str) {
                Some("listCollections" | "listIndexes") => only(document, &["name"]),
                Some("bulkWrite") => only(document, &["ok", "idx", "code", "n", "nModified", "upserted"]),
                _ => document.clone(),
            });
            result.insert("batch", batch.collect::<Vec<_>>());
        }
        describe_document(&result)
    }

    fn disguise(&self, request: &Request, reply: Vec<u8>, Expected { port, replica_set }: &Expected) -> Vec<u8> {
        let mut hello = if request.is_aside { body(&reply) } else { Document::new() };
        if !hello.contains_key("hosts") {
            return reply;
        }
        let me = format!("127.0.0.1:{port}");
        hello.extend(doc! { "hosts": [&me], "primary": &me, "me": &me });
        hello.extend(replica_set.iter().map(|name| ("setName".to_owned(), name.into())));
        // With these, a driver would compress its messages, and wait for news on a further connection.
        hello.remove("compression");
        hello.remove("topologyVersion");
        framing::with_body(reply, &hello)
    }
}

impl RealKind for MongoDb {
    fn simulated(&self) -> &'static Kind {
        &overtake_sim::stores::mongodb::KIND
    }

    fn clock(&self) -> Clock {
        Clock::Real
    }

    fn command(&self, _: &Path, port: u16) -> Result<Command> {
        let mut command = Command::new("mongod");
        command.args(["--port", &port.to_string(), "--bind_ip", "127.0.0.1", "--nounixsocket", "--dbpath", "."]);
        command.args(["--replSet", "world", "--oplogSize", "64", "--wiredTigerCacheSizeGB", "0.25"]);
        for parameter in ["ttlMonitorEnabled=false", "transactionLifetimeLimitSeconds=86400"] {
            command.args(["--setParameter", parameter]);
        }
        Ok(command)
    }

    fn prepare(&self, admin: &mut Link) -> Result<Option<String>> {
        let hello = ask(admin, "admin", doc! { "hello": 1 })?;
        if hello.get_bool("isWritablePrimary").unwrap_or(false) {
            return Ok(Some(ask(admin, "admin", doc! { "buildInfo": 1 })?.get_str("version").unwrap_or("").into()));
        }
        if !hello.contains_key("setName") {
            let members = [doc! { "_id": 0, "host": format!("127.0.0.1:{}", admin.port) }];
            // This fails while the server is starting, and is then repeated.
            admin
                .ask(&request("admin", doc! { "replSetInitiate": { "_id": "world", "members": members.to_vec() } }))?;
        }
        Ok(None)
    }

    fn simulated_data(&self, view: &View<'_>, _: u8) -> Vec<Entry> {
        let collections = view.stores().documents.iter().flat_map(|store| store.collections());
        let entries = collections.flat_map(|(namespace, documents)| {
            documents.iter().map(|document| Entry {
                name: entry_name(namespace, document.at("_id").map(describe_stored)),
                value: describe_stored(document),
                handle: Vec::new(),
            })
        });
        entries.collect()
    }

    fn real_data(&self, admin: &mut Link) -> Result<Vec<Entry>> {
        let mut entries = Vec::new();
        let databases = ask(admin, "admin", doc! { "listDatabases": 1, "nameOnly": true })?;
        let databases = documents(&databases, "databases").flat_map(|database| database.get_str("name"));
        for database in databases.filter(|name| !["admin", "config", "local"].contains(name)) {
            let collections = fetch(admin, database, doc! { "listCollections": 1, "nameOnly": true })?;
            for collection in collections.iter().flat_map(|collection| collection.get_str("name")) {
                for document in fetch(admin, database, doc! { "find": collection })? {
                    let id = document.get("_id");
                    let delete = doc! { "delete": collection, "deletes": [{ "q": { "_id": id }, "limit": 1 }] };
                    entries.push(Entry {
                        name: entry_name(&format!("{database}.{collection}"), id.map(describe)),
                        value: describe_document(&document),
                        handle: vec![request(database, delete)],
                    });
                }
            }
        }
        Ok(entries)
    }

    fn remove(&self, admin: &mut Link, entry: &Entry, _: bool) -> Result<()> {
        admin.ask(&entry.handle[0]).map(drop)
    }
}
