//! Passes a table on from one world to another.

use std::time::Duration;

use overtake_recipes::client::stores::dht::Expiration;

use super::HashTable;

impl HashTable {
    pub(crate) fn forget_clients(&mut self) {
        (self.calls, self.holders, self.call_log) = Default::default();
        self.nodes.iter_mut().for_each(|node| node.lost = false);
        self.deadlines.iter_mut().flat_map(|deadlines| &mut deadlines.items).for_each(|item| item.holder = None);
    }

    pub(crate) fn stop_clock(&mut self) {
        let Some(deadlines) = self.deadlines.take() else { return };
        for deadline in &deadlines.items {
            let left = Duration::from_millis((deadline.at - deadlines.now).max(1) as u64);
            let item = self.nodes[usize::from(deadline.node.0)].item_mut(deadline.key);
            item.into_iter().for_each(|item| item.until = Expiration::After(left));
        }
    }
}
