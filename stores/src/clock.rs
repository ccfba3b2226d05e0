//! The stores under the shared clock. All times are milliseconds since 1970.

use std::hash::{Hash, Hasher};

use overtake_recipes::client::stores::dht::Node;
use rustc_hash::FxHasher;

use super::value::short;
use super::{Service, Stores, Value, memcached, mongodb, redis};
use overtake_base::names::{Data, OwnerId, Text};

/// A number is taken for a timestamp if it lies this far in the future, in milliseconds.
const TIMESTAMPS: std::ops::RangeInclusive<i64> = 10..=24 * 3_600_000;

/// When something in a store expires.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Deadline {
    /// The first instant at which it can expire.
    pub earliest: i64,
    /// The instant at which it must.
    pub latest: i64,
    /// The process that set the deadline.
    pub holder: Option<OwnerId>,
    pub what: Expiring,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Expiring {
    Key { server: u8, database: u8, key: Data },
    Item(Node, Text),
    Document(&'static str, Value),
}

impl Stores {
    /// From now on only the clock lets things expire without a fault, and ends a blocking command.
    #[doc(hidden)]
    pub fn start_clocks(&mut self, now: i64) {
        self.redis.iter_mut().for_each(redis::Redis::follow_clock);
        self.dht.iter_mut().for_each(|table| table.follow_clock(now));
        self.set_time(now);
    }

    /// Moves the clocks. What is due stays until it is [expired](Self::expire) in a step of its own.
    #[doc(hidden)]
    pub fn set_time(&mut self, now: i64) {
        self.redis.iter_mut().for_each(|redis| redis.set_time(now));
        self.dht.iter_mut().for_each(|table| table.set_time(now));
        self.documents.iter_mut().for_each(|documents| documents.set_time(now));
    }

    /// Everything that will expire, in an order that is the same for the same value.
    #[doc(hidden)]
    pub fn deadlines(&self) -> Vec<Deadline> {
        let at = |at, holder, what| Deadline { earliest: at, latest: at, holder, what };
        let keys = self.redis.iter().zip(0..).flat_map(|(redis, server)| {
            redis.items().filter_map(move |(database, key, item)| {
                let what = Expiring::Key { server, database: database as u8, key: key.clone() };
                // A key lives through the last millisecond of its TTL.
                Some(at(item.deadline?.saturating_add(1), item.holder.filter(|holder| *holder != OwnerId::MAX), what))
            })
        });
        let items = self.dht.iter().flat_map(memcached::HashTable::deadlines);
        let items = items.map(|item| at(item.at + 1, item.holder, Expiring::Item(item.node, item.key)));
        let documents = self.documents.iter().flat_map(mongodb::Documents::expiring).map(|(name, id, due)| Deadline {
            latest: due.saturating_add(mongodb::TTL_MONITOR_PERIOD),
            ..at(due, None, Expiring::Document(name, id))
        });
        keys.chain(items).chain(documents).collect()
    }

    /// When the next blocking command times out.
    #[doc(hidden)]
    pub fn next_timeout(&self) -> Option<i64> {
        self.redis.iter().filter_map(redis::Redis::next_timeout).min()
    }

    #[doc(hidden)]
    pub fn expire(&mut self, what: &Expiring) {
        match what {
            Expiring::Key { server, database, key } => {
                self.redis[usize::from(*server)].take(&redis::Inner::Expires(*database, key.clone()));
            }
            Expiring::Item(node, key) => {
                self.dht.iter_mut().for_each(|it| it.take(&memcached::Inner::Expires(*node, *key)))
            }
            Expiring::Document(name, id) => self.documents.iter_mut().for_each(|it| it.expire(name, id)),
        }
    }

    #[doc(hidden)]
    pub fn describe_expiry(&self, what: &Expiring) -> String {
        let place =
            |kind: &str, at: u8, of: usize| if of > 1 { format!(" at {kind} {}", at + 1) } else { String::new() };
        let name = match what {
            Expiring::Key { server, key, .. } => key.short() + &place("server", *server, self.redis.len()),
            Expiring::Item(node, key) => {
                key.short() + &place("node", node.0, self.dht.as_ref().map_or(1, |table| table.nodes().len()))
            }
            Expiring::Document(collection, id) => format!("{collection} {}", short(id)),
        };
        format!("{name} reaches the end of its TTL")
    }

    /// A hash of the stored data. It ignores deadlines, so renewing a lease changes nothing.
    #[doc(hidden)]
    pub fn data_print(&self) -> u64 {
        let hasher = &mut FxHasher::default();
        for (server, redis) in self.redis.iter().enumerate() {
            for (database, key, item) in redis.items() {
                (server, database, key, item.holder, item.deadline.is_some()).hash(hasher);
                match &item.value {
                    // A stream also records when each consumer last asked.
                    redis::Value::Stream(stream) => stream.to_string().hash(hasher),
                    value => value.hash(hasher),
                }
            }
        }
        if let Some(table) = &self.dht {
            table.items().for_each(|(node, item)| (node.0, item.key, &item.data).hash(hasher));
            table.deadlines().for_each(|deadline| (deadline.key, deadline.holder).hash(hasher));
        }
        self.documents.iter().flat_map(|documents| documents.collections()).for_each(|it| it.hash(hasher));
        self.messages.hash(hasher);
        hasher.finish()
    }

    /// The instants in the near future that the data names, such as the deadline in the value of a lock.
    #[doc(hidden)]
    pub fn timestamps(&self, now: i64) -> Vec<i64> {
        let mut numbers = Vec::new();
        self.redis.iter().flat_map(redis::Redis::items).for_each(|(.., item)| digits(&item.to_string(), &mut numbers));
        self.dht.iter().flat_map(|table| table.items()).for_each(|(_, item)| numbers_in(&item.data, &mut numbers));
        if let Some(documents) = &self.documents {
            documents.collections().flat_map(|(_, all)| all).for_each(|document| numbers_in(document, &mut numbers));
            numbers.extend(documents.expiring().into_iter().map(|(.., due)| due));
        }
        // A number may count seconds, milliseconds, microseconds or nanoseconds.
        let in_millis = |number: i64| [number.saturating_mul(1000), number, number / 1000, number / 1_000_000];
        numbers.into_iter().flat_map(in_millis).filter(|at| TIMESTAMPS.contains(&at.saturating_sub(now))).collect()
    }
}

fn digits(text: &str, numbers: &mut Vec<i64>) {
    numbers.extend(text.split(|c: char| !c.is_ascii_digit()).filter_map(|run| run.parse::<i64>().ok()));
}

fn numbers_in(value: &Value, numbers: &mut Vec<i64>) {
    match value {
        Value::Int(number) | Value::Long(number) | Value::Date(number) => numbers.push(*number),
        Value::List(list) => list.iter().for_each(|value| numbers_in(value, numbers)),
        Value::Doc(fields) => fields.iter().for_each(|(_, value)| numbers_in(value, numbers)),
        Value::Text(_) | Value::Double(_) => digits(&short(value), numbers),
        _ => {}
    }
}
