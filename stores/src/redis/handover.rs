//! Passes a server on from one world to another.

use super::replica::Replica;
use super::{Item, Redis};
use overtake_base::names::OwnerId;

impl Redis {
    pub(crate) fn forget_clients(&mut self) {
        // As for a key that is there from the start.
        self.items_mut().for_each(|item| item.holder = item.holder.and(Some(OwnerId::MAX)));
        (self.connections, self.waiting, self.dead, self.seized, self.locks) = Default::default();
        if self.has_replica() {
            self.replica = Replica::Follows;
        }
    }

    pub(crate) fn stop_clock(&mut self, start: i64) {
        let elapsed = std::mem::replace(&mut self.now, start) - start;
        self.items_mut().filter_map(|item| item.deadline.as_mut()).for_each(|deadline| *deadline -= elapsed);
        self.transient = Default::default();
    }

    fn items_mut(&mut self) -> impl Iterator<Item = &mut Item> {
        self.databases.iter_mut().flat_map(|items| items.values_mut())
    }
}
