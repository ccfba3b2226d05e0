//! The keys of several servers, as records and for a reader.

use overtake_base::names::Data;
use overtake_base::record::{Ignored, Life, Record, Shape};

use super::{Item, Redis, Value};

/// Says which server is meant, if there are several.
pub(super) fn place(servers: &[Redis], server: usize) -> String {
    if servers.len() > 1 { format!(" at server {}", server + 1) } else { String::new() }
}

pub(super) fn record_name(servers: &[Redis], server: usize, database: usize, key: String) -> String {
    let database = if database == 0 { String::new() } else { format!(" in database {database}") };
    key + &database + &place(servers, server)
}

/// Each item with its server, its database and its key.
fn items(servers: &[Redis]) -> impl Iterator<Item = (usize, usize, &Data, &Item)> {
    let servers = servers.iter().enumerate();
    servers.flat_map(|(server, redis)| redis.items().map(move |(database, key, item)| (server, database, key, item)))
}

pub(super) fn records(servers: &[Redis], ignored: &Ignored, now: i64) -> Vec<Record> {
    let records = items(servers).filter_map(|(server, database, key, item)| {
        let key = Some(ignored.data(key)).filter(|key| !ignored.covers(key))?;
        let life = item.deadline.map_or(Life::Lasting, |deadline| Life::Expiring(deadline - now));
        let (value, name) = (shape(&item.value, &key, ignored), record_name(servers, server, database, key));
        Some(Record { group: name.clone(), name, value, life, is_cached: false })
    });
    records.collect()
}

pub(super) fn contents(servers: &[Redis]) -> Vec<(String, String)> {
    let name = |server, database, key: &Data| record_name(servers, server, database, key.short());
    items(servers).map(|(server, database, key, item)| (name(server, database, key), item.to_string())).collect()
}

fn shape(value: &Value, key: &str, ignored: &Ignored) -> Shape {
    let string = |data: &Data| Shape::string(&ignored.data(data));
    let field = |name: &Data, value: Shape| {
        let name = ignored.data(name);
        (!ignored.covers(&format!("{key}.{name}"))).then(|| Shape::field(name, value))
    };
    match value {
        Value::String(data) => string(data),
        Value::Hash(fields) => Shape::set(fields.iter().filter_map(|(name, value)| field(name, string(value)))),
        Value::List(items) => Shape::List(items.iter().map(string).collect()),
        Value::Set(members) => Shape::set(members.iter().map(string)),
        Value::Sorted(set) => {
            Shape::set(set.iter().filter_map(|(score, member)| field(member, Shape::Text(score.text()))))
        }
        Value::Stream(stream) => {
            let entry = |pairs: &[Data]| Shape::set(pairs.chunks(2).filter_map(|it| field(&it[0], string(&it[1]))));
            let backlog = |(group, left): (&Data, usize)| {
                Shape::field(format!("left for {}", ignored.data(group)), Shape::Text(left.to_string()))
            };
            Shape::List(stream.contents().map(entry).chain(stream.backlogs().map(backlog)).collect())
        }
    }
}
