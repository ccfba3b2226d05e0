//! Keys and documents as records, and which of them a call has written.

use overtake_recipes::client::stores::dht::Node;
use overtake_recipes::client::stores::documents::{Change, Op, Response};

use super::clock::Expiring;
use super::memcached::metadata::payload;
use super::mongodb::options::Command;
use super::{Answer, Call, Stores, Value, mongodb, redis};
use overtake_base::footprints::{Footprints, Writes};
use overtake_base::names::{Data, Text};
use overtake_base::record::{ANY_ID, Ignored, Life, Record, Shape};

/// How the `ObjectId`s begin that the server generates.
const SERVER_ID: &str = "3b9aca00d0c0d0c0d0";

impl Stores {
    /// The keys of Redis and the hash table, and the committed documents, at the Unix time `now` in milliseconds.
    #[doc(hidden)]
    pub fn records(&self, ignored: &Ignored, now: i64) -> Vec<Record> {
        let mut records = Vec::new();
        for (server, redis) in self.redis.iter().enumerate() {
            for (database, key, item) in redis.items() {
                let plain = ignored.data(key);
                if !ignored.covers(&plain) {
                    let name = self.redis_name(server, database, key, ignored);
                    let life = item.deadline.map_or(Life::Lasting, |deadline| Life::Expiring(deadline - now));
                    let value = redis_shape(&item.value, &plain, ignored);
                    records.push(Record { group: name.clone(), name, value, life, is_cached: false });
                }
            }
        }
        let deadlines = self.deadlines();
        let life = |what: Expiring| {
            let deadline = deadlines.iter().find(|deadline| deadline.what == what);
            deadline.map_or(Life::Lasting, |deadline| Life::Expiring(deadline.earliest - now))
        };
        for (node, item) in self.dht.iter().flat_map(|table| table.items()) {
            if !ignored.covers(&ignored.text(item.key)) {
                let (name, life) = (self.item_name(node, item.key, ignored), life(Expiring::Item(node, item.key)));
                let value = shape(payload(&item.data), &[], ignored);
                records.push(Record { group: name.clone(), name, value, life, is_cached: true });
            }
        }
        for (collection, documents) in self.documents.iter().flat_map(|store| store.collections()) {
            // A pattern need not name the database.
            let paths = [collection, collection.split_once('.').map_or(collection, |(_, name)| name)].map(String::from);
            for document in documents.iter().filter(|_| !paths.iter().any(|path| ignored.covers(path))) {
                let id = document.at("_id").cloned().unwrap_or_default();
                let name = match paths.iter().any(|path| ignored.covers(&format!("{path}._id"))) {
                    true => format!("{collection} {ANY_ID}"),
                    false => format!("{collection} {}", shape(&id, &[], ignored)),
                };
                let (value, life) = (shape(document, &paths, ignored), life(Expiring::Document(collection, id)));
                records.push(Record { name, group: collection.into(), value, life, is_cached: false });
            }
        }
        records
    }

    fn redis_name(&self, server: usize, database: usize, key: &Data, ignored: &Ignored) -> String {
        let database = if database == 0 { String::new() } else { format!(" in database {database}") };
        let server = if self.redis.len() > 1 { format!(" at server {}", server + 1) } else { String::new() };
        ignored.data(key) + &database + &server
    }

    fn item_name(&self, node: Node, key: Text, ignored: &Ignored) -> String {
        let has_nodes = self.dht.as_ref().is_some_and(|table| table.nodes().len() > 1);
        let store = if self.redis.is_empty() { "" } else { " in memcached" };
        let node = if has_nodes { format!(" at node {}", node.0 + 1) } else { String::new() };
        ignored.text(key) + store + &node
    }

    /// Must be called before a step that is passed to [`note_writes`](Self::note_writes).
    #[doc(hidden)]
    pub fn track_writes(&mut self) {
        self.redis.iter_mut().for_each(redis::Redis::track_writes);
    }

    /// Credits what one step of a call has changed since `before` to the client at `slot`.
    #[doc(hidden)]
    pub fn note_writes(
        &mut self,
        before: &Self,
        slot: usize,
        exchange: (&Call, Option<&Answer>),
        footprints: &mut Footprints,
    ) {
        let Some(ignored) = footprints.ignored().cloned() else { return };
        let mut writes = Writes::default();
        for server in 0..self.redis.len() {
            let keys = self.redis[server].take_writes();
            writes.extend(keys, |(database, key)| self.redis_name(server, database, &key, &ignored));
        }
        for (table, old) in self.dht.iter().zip(&before.dht) {
            let version = |node: Node, key| old.nodes()[usize::from(node.0)].item(key).map(|item| item.version);
            let stored = table.items().filter(|(node, item)| version(*node, item.key) != Some(item.version));
            writes.accepted.extend(stored.map(|(node, item)| self.item_name(node, item.key, &ignored)));
        }
        if let (Call::Documents(request), Some(Answer::Documents(response))) = exchange {
            writes.accepted.extend(written_collection(request, response).map(String::from));
        }
        // A `set` always changes the item, so only a `replace` or a `delete` can seek it in vain.
        let item = exchange.0.overwritten_item().map(|(node, key)| self.item_name(node, key, &ignored));
        writes.blind.extend(item.iter().cloned().chain(exchange.0.overwritten_collection().map(String::from)));
        writes.sought.extend(item.into_iter().chain(exchange.0.sought_collection().map(String::from)));
        match !writes.accepted.is_empty() || self.data_print() != before.data_print() {
            true => footprints.record(slot, &before.records(&ignored, 0), &self.records(&ignored, 0), &writes),
            false => footprints.record(slot, &[], &[], &writes),
        }
    }
}

/// The collection in which the request has set a document or a field, whether or not it had that value already.
fn written_collection(request: &mongodb::Request, response: &mongodb::Response) -> Option<&'static str> {
    let command = Command::new(request);
    let overwrites = match &command.op {
        Op::Replace(..) | Op::LegacyUpdate(..) => true,
        Op::UpdateOne(_, changes, _) | Op::UpdateMany(_, changes) | Op::FindAndModify(_, _, changes, ..) => {
            changes.iter().any(|change| matches!(change, Change::Set(..) | Change::Operator(..)))
        }
        _ => false,
    };
    let has_matched = match response {
        Response::Updated(result) => result.matched > 0,
        Response::Document(document) => document.is_some(),
        _ => false,
    };
    (overwrites && has_matched).then_some(command.collection)
}

fn redis_shape(value: &redis::Value, key: &str, ignored: &Ignored) -> Shape {
    let string = |data: &Data| Shape::string(&ignored.data(data));
    let field = |name: &Data, value: Shape| {
        let name = ignored.data(name);
        (!ignored.covers(&format!("{key}.{name}"))).then(|| Shape::field(name, value))
    };
    match value {
        redis::Value::String(data) => string(data),
        redis::Value::Hash(fields) => Shape::set(fields.iter().filter_map(|(name, value)| field(name, string(value)))),
        redis::Value::List(items) => Shape::List(items.iter().map(string).collect()),
        redis::Value::Set(members) => Shape::set(members.iter().map(string)),
        redis::Value::Sorted(set) => {
            Shape::set(set.iter().filter_map(|(score, member)| field(member, Shape::Text(score.text()))))
        }
        redis::Value::Stream(stream) => {
            let entry = |pairs: &[Data]| Shape::set(pairs.chunks(2).filter_map(|it| field(&it[0], string(&it[1]))));
            let backlog = |(group, left): (&Data, usize)| {
                Shape::field(format!("left for {}", ignored.data(group)), Shape::Text(left.to_string()))
            };
            Shape::List(stream.contents().map(entry).chain(stream.backlogs().map(backlog)).collect())
        }
    }
}

/// `paths` are the names by which a pattern can refer to the value.
fn shape(value: &Value, paths: &[String], ignored: &Ignored) -> Shape {
    match value {
        Value::Doc(fields) => Shape::set(fields.iter().filter_map(|(name, value)| {
            let paths = paths.iter().filter(|_| !ignored.patterns().is_empty());
            let paths: Vec<_> = paths.map(|path| format!("{path}.{name}")).collect();
            let is_kept = !paths.iter().any(|path| ignored.covers(path));
            is_kept.then(|| Shape::field(name.clone(), shape(value, &paths, ignored)))
        })),
        Value::List(list) => Shape::List(list.iter().map(|value| shape(value, paths, ignored)).collect()),
        Value::Text(text) => Shape::string(&ignored.text(*text)),
        Value::Id(id) if id.full().starts_with(SERVER_ID) => Shape::Text(ANY_ID.into()),
        Value::Id(text) | Value::Binary(_, text) => Shape::Text(ignored.text(*text)),
        Value::Double(number) => Shape::Text(number.0.to_string()),
        other => Shape::Text(other.to_string()),
    }
}
