//! TTL indexes: a document expires `expireAfterSeconds` after the earliest date in the indexed field.

use super::replica::Entry;
use super::{Documents, Value, Write};

/// A background thread deletes expired documents this often, in milliseconds. Until then they are still found.
pub(crate) const TTL_MONITOR_PERIOD: i64 = 60_000;

fn earliest_date(value: &Value) -> Option<i64> {
    match value {
        Value::Date(date) => Some(*date),
        Value::List(list) => {
            list.iter().filter(|value| matches!(value, Value::Date(_))).filter_map(earliest_date).min()
        }
        _ => None,
    }
}

impl Documents {
    /// The collection, `_id` and expiry time of each document under a TTL index. One that an open transaction has
    /// written is left out, because the monitor cannot delete it.
    pub(crate) fn expiring(&self) -> Vec<(&'static str, Value, i64)> {
        let mut expiring = Vec::new();
        for index in &self.settings.indexes {
            let (Some(seconds), &[field]) = (index.ttl.as_ref().and_then(Value::as_int), &index.fields()[..]) else {
                continue;
            };
            for document in self.data.documents(index.collection).iter().filter(|document| index.covers(document)) {
                let (Some(id), Some(date)) = (document.at("_id"), document.at(field).and_then(earliest_date)) else {
                    continue;
                };
                let is_written = |write: &Write| write.collection == index.collection && write.id == *id;
                if !self.open.iter().any(|open| open.writes.iter().any(is_written)) {
                    expiring.push((index.collection, id.clone(), date.saturating_add(seconds.saturating_mul(1000))));
                }
            }
        }
        expiring
    }

    pub(crate) fn expire(&mut self, collection: &'static str, id: &Value) {
        let writes = vec![Write { collection, id: id.clone(), new: None }];
        self.commit(Entry { writes, answered: None, committed: None });
    }

    /// Sets the time, and deletes the expired documents if a period of the TTL monitor has ended since the last call.
    #[doc(hidden)]
    pub fn advance_to(&mut self, now: i64) {
        let is_due = self.time.is_some_and(|before| before / TTL_MONITOR_PERIOD < now / TTL_MONITOR_PERIOD);
        self.set_time(now);
        for (collection, id, due) in if is_due { self.expiring() } else { Vec::new() } {
            if due <= now && self.data.get(collection, &id).is_some() {
                self.expire(collection, &id);
            }
        }
    }
}
