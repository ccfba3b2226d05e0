//! The server's time, as `$currentDate` and `$$NOW` see it.

use overtake_recipes::StoreError;

use super::filter::matches_at;
use super::{Change, Documents, Filter, NOW, Value, What, positional, update};
use overtake_platform::environment::EPOCH;

fn contains_date(value: &Value, date: i64) -> bool {
    match value {
        Value::Doc(doc) => doc.iter().any(|(_, value)| contains_date(value, date)),
        Value::List(list) => list.iter().any(|value| contains_date(value, date)),
        other => *other == Value::Date(date),
    }
}

impl Documents {
    /// Sets the time, in milliseconds since 1970. Once set, it never goes back.
    #[doc(hidden)]
    pub fn set_time(&mut self, now: i64) {
        self.time = self.time.max(Some(now));
    }

    pub(super) fn now(&self) -> i64 {
        self.time.unwrap_or(if self.settings.for_machines { 1000 * EPOCH } else { NOW })
    }

    pub(super) fn matches(&self, filter: &Filter, document: &Value) -> bool {
        matches_at(filter, document, self.now())
    }

    /// The updated document, and whether it counts as modified.
    ///
    /// Successive stamps of a document differ: when it already holds the current time and the update depends on the
    /// time, a millisecond passes first. Other updates leave the time alone, so they add no states.
    pub(super) fn updated(
        &mut self,
        old: &Value,
        filter: &Filter,
        changes: &[Change],
    ) -> Result<(Value, bool), StoreError> {
        let changes = positional::resolve(changes, filter, old)?;
        let now = self.now();
        let mut new = update::apply(old, &changes, false, now)?;
        if contains_date(old, now) {
            let later = update::apply(old, &changes, false, now + 1)?;
            if later != new {
                self.set_time(now + 1);
                new = later;
            }
        }
        let modified = update::is_modified(old, &new, &What::Change(&changes), self.now());
        Ok((new, modified))
    }
}
