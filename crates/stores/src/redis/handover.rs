//! Passes a server on from one world to another.

use super::replica::Replica;
use super::{Item, Redis};
use overtake_base::names::OwnerId;

impl Redis {
    pub(crate) fn forget_clients(&mut self) {
        // As for a key that is there from the start.
        self.edit_active_items(|item| item.holder = item.holder.and(Some(OwnerId::MAX)));
        (self.connections, self.waiting, self.dead, self.seized, self.locks) = Default::default();
        if self.has_replica() {
            self.replica = Replica::Follows;
        }
    }

    pub(crate) fn stop_clock(&mut self, start: i64) {
        let elapsed = std::mem::replace(&mut self.now, start) - start;
        self.edit_active_items(|item| item.deadline = item.deadline.map(|deadline| deadline - elapsed));
        self.transient = Default::default();
    }

    /// An item that stays as it is remains shared with other states.
    fn edit_active_items(&mut self, edit: impl Fn(&mut Item)) {
        let changed = self.active_items().filter_map(|(db, key, old)| {
            let mut new = old.clone();
            edit(&mut new);
            (new != *old).then(|| (db, key.clone(), new))
        });
        for (db, key, item) in changed.collect::<Vec<_>>() {
            self.databases[db].insert(key, item);
        }
    }
}
