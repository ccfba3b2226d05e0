//! Tracks which process holds each expiring key: the one that set its expiration, as in Redis.

use overtake_recipes::client::stores::dht::{Expiration, Node, Updated};

use super::operations::{NodeState, order};
use super::{HashTable, Request, Response};
use crate::locks::Locks;
use crate::seized::Seized;
use overtake_base::names::{Id, OwnerId, Text, VisitIds};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Holders {
    held: Vec<HeldKey>,
    seized: Option<Seized>,
    locks: Locks,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct HeldKey {
    node: Node,
    key: Text,
    holder: OwnerId,
}

impl HashTable {
    /// Tracks which process set the expiration of each key, for [`seized`](Self::seized).
    pub fn tracking_holders(mut self) -> Self {
        self.holders.get_or_insert_default();
        self
    }

    /// The expiring key of another process that the last request deleted, overwrote or renewed.
    ///
    /// # Panics
    /// If the table does not [track holders](Self::tracking_holders).
    pub fn seized(&self) -> Option<&Seized> {
        self.holders.as_ref().expect("the hash table needs .tracking_holders()").seized.as_ref()
    }

    pub(crate) fn locks(&self) -> Option<&Locks> {
        Some(&self.holders.as_ref()?.locks)
    }

    pub(crate) fn locks_mut(&mut self) -> Option<&mut Locks> {
        Some(&mut self.holders.as_mut()?.locks)
    }

    pub(super) fn has_held_key(&self) -> bool {
        self.holders.as_ref().is_some_and(|holders| !holders.held.is_empty())
    }
}

impl Holders {
    /// Records a request that has just been applied to `state`.
    pub(super) fn record(&mut self, by: OwnerId, request: &Request, reply: &Response, state: &NodeState) {
        use overtake_recipes::client::stores::dht::Request::*;
        self.seized = None;
        if matches!(reply, Response::Was(false) | Response::Updated(Updated::Moved | Updated::Absent)) {
            return;
        }
        match request {
            _ if !self.locks.is_tracked() => {}
            Put(_, key, ..) => self.locks.insert(&key.to_bytes().into()),
            Increment(_, key, ..) | Append(_, key, ..) | Prepend(_, key, ..) => {
                self.locks.remove(&key.to_bytes().into());
            }
            _ => {}
        }
        let node = request.node();
        let (keys, how) = match request {
            Set(_, key, ..) | Put(_, key, ..) | Replace(_, key, ..) | Update(_, key, ..) => (vec![*key], "overwritten"),
            Touch(_, key, Expiration::Never) | GetAndTouch(_, key, Expiration::Never) => (vec![*key], "made permanent"),
            Touch(_, key, _) | GetAndTouch(_, key, _) => (vec![*key], "renewed"),
            Del(_, key) | DelIf(_, key, _) => (vec![*key], "deleted"),
            Flush(_) => (self.held.iter().filter(|held| held.node == node).map(|held| held.key).collect(), "deleted"),
            // Shared counters and lists are changed in place and keep their holder.
            Get(..) | GetMany(..) | Increment(..) | Append(..) | Prepend(..) => return,
        };
        for key in keys {
            let item = state.item(key);
            let position = self.held.iter().position(|held| (held.node, held.key) == (node, key));
            let previous = position.map(|at| self.held.remove(at).holder);
            if let Some(from) = previous.filter(|from| *from != by) {
                let how = if item.is_some() { how } else { "deleted" };
                self.seized = Some(Seized { key: key.to_bytes().into(), from, by, how });
            }
            if item.is_some_and(|item| item.until != Expiration::Never) {
                self.held.push(HeldKey { node, key, holder: by });
            }
        }
        self.normalise();
    }

    /// Forgets the keys that have expired, were evicted or were lost in a restart.
    pub(super) fn forget_missing(&mut self, nodes: &[NodeState]) {
        self.seized = None;
        self.held.retain(|held| nodes[usize::from(held.node.0)].item(held.key).is_some());
    }

    pub(super) fn normalise(&mut self) {
        self.held.sort_by(|a, b| a.node.0.cmp(&b.node.0).then(order(a.key, b.key)).then(a.holder.cmp(&b.holder)));
    }
}

impl VisitIds for Holders {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for held in &mut self.held {
            held.key.names(visit);
            visit(Id::Owner(&mut held.holder));
        }
        if let Some(Seized { key, from, by, .. }) = &mut self.seized {
            key.names(visit);
            visit(Id::Owner(from));
            visit(Id::Owner(by));
        }
    }
}
