//! The contents of the stores, and their deadlines.

use super::Stores;
use super::value::short;
use overtake_base::names::Data;

/// Identifies a key with a deadline across states.
#[doc(hidden)]
pub struct ExpiringKey {
    server: usize,
    database: usize,
    name: Data,
}

impl Stores {
    /// The keys that have a deadline on their server's clock.
    #[doc(hidden)]
    pub fn expiring_keys(&self) -> Vec<ExpiringKey> {
        let keys = self.redis.iter().enumerate().flat_map(|(server, redis)| {
            let expiring = redis.items().filter(|(_, _, item)| item.deadline.is_some());
            expiring.map(move |(database, name, _)| ExpiringKey { server, database, name: name.clone() })
        });
        keys.collect()
    }

    /// When the key expires; `None` if it is gone or has become persistent.
    #[doc(hidden)]
    pub fn deadline(&self, key: &ExpiringKey) -> Option<i64> {
        let mut items = self.redis[key.server].items();
        let (_, _, item) = items.find(|(database, name, _)| *database == key.database && **name == key.name)?;
        item.deadline
    }

    /// Advances the clocks that those deadlines refer to.
    #[doc(hidden)]
    pub fn advance_clocks(&mut self, millis: i64) {
        self.redis.iter_mut().for_each(|redis| redis.advance_to(redis.now() + millis));
    }

    /// Lists the stored items, each with a stable name and its value. Equal stores list them in the same order.
    pub fn contents(&self) -> Vec<(String, String)> {
        let mut contents = Vec::new();
        if let Some(dht) = &self.dht {
            for (node, item) in dht.items() {
                let place = if dht.nodes().len() > 1 { format!(" at node {}", node.0 + 1) } else { String::new() };
                let what = format!("{} (version {})", short(&item.data), item.version);
                contents.push((format!("{}{place}", item.key.short()), what));
            }
        }
        for (collection, documents) in self.documents.iter().flat_map(|documents| documents.collections()) {
            for document in documents {
                let id = document.at("_id").map_or_else(|| "?".into(), short);
                contents.push((format!("{collection} {id}"), short(document)));
            }
        }
        for (queue, messages) in self.messages.iter().flat_map(|messages| messages.queues()) {
            for message in messages {
                let what = format!("{} (priority {})", short(&message.body), message.priority);
                contents.push((format!("{queue} message {}", message.id), what));
            }
        }
        for (redis, at) in self.redis.iter().zip(1..) {
            let place = if self.redis.len() > 1 { format!(" at server {at}") } else { String::new() };
            contents.extend(redis.items().map(|(db, key, item)| {
                let db = if db == 0 { String::new() } else { format!(" in database {db}") };
                (format!("{}{db}{place}", key.short()), item.to_string())
            }));
        }
        contents
    }
}
