//! When items expire, in a table that follows the shared clock. All times are milliseconds since 1970.

use overtake_recipes::client::stores::dht::{Expiration, Node, Updated};

use super::operations::{NodeState, order};
use super::{HashTable, Request, Response};
use overtake_base::names::{Id, OwnerId, Text, VisitIds};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Deadlines {
    pub now: i64,
    pub items: Vec<ItemDeadline>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ItemDeadline {
    pub node: Node,
    pub key: Text,
    /// The last millisecond of the item's life.
    pub at: i64,
    pub holder: Option<OwnerId>,
}

impl HashTable {
    pub(crate) fn follow_clock(&mut self, now: i64) {
        let mut deadlines = Deadlines { now, items: Vec::new() };
        self.items().for_each(|(node, item)| deadlines.set(node, item.key, item.until, None));
        self.deadlines = Some(Box::new(deadlines));
    }

    pub(crate) fn set_time(&mut self, now: i64) {
        self.deadlines.iter_mut().for_each(|deadlines| deadlines.now = now);
    }

    pub(crate) fn deadlines(&self) -> impl Iterator<Item = &ItemDeadline> {
        self.deadlines.iter().flat_map(|deadlines| &deadlines.items)
    }
}

impl Deadlines {
    /// Records a request that has just been applied.
    pub(super) fn record(&mut self, by: OwnerId, request: &Request, reply: &Response, nodes: &[NodeState]) {
        use overtake_recipes::client::stores::dht::Request::*;
        let has_failed = matches!(reply, Response::Was(false) | Response::Updated(Updated::Moved | Updated::Absent));
        match request {
            _ if has_failed => {}
            Set(node, key, _, until)
            | Put(node, key, _, until)
            | Replace(node, key, _, until)
            | Update(node, key, _, _, Some(until))
            | Touch(node, key, until)
            | GetAndTouch(node, key, until) => self.set(*node, *key, *until, Some(by)),
            _ => {}
        }
        if !matches!(request, Get(..) | GetMany(..) | Set(..)) {
            self.forget_missing(nodes);
        }
    }

    fn set(&mut self, node: Node, key: Text, until: Expiration, holder: Option<OwnerId>) {
        let found = self.items.binary_search_by(|item| item.node.0.cmp(&node.0).then_with(|| order(item.key, key)));
        let place = found.map_or_else(|at| at..at, |at| at..at + 1);
        let life = if let Expiration::After(life) = until { Some(life.as_millis() as i64) } else { None };
        self.items.splice(place, life.map(|life| ItemDeadline { node, key, at: self.now + life, holder }));
    }

    /// Forgets the items that are gone or have become permanent.
    pub(super) fn forget_missing(&mut self, nodes: &[NodeState]) {
        let item = |deadline: &ItemDeadline| nodes[usize::from(deadline.node.0)].item(deadline.key);
        self.items.retain(|deadline| item(deadline).is_some_and(|item| item.until != Expiration::Never));
    }

    pub(super) fn normalise(&mut self) {
        self.items.sort_by(|a, b| a.node.0.cmp(&b.node.0).then(order(a.key, b.key)));
    }
}

impl VisitIds for Deadlines {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for item in &mut self.items {
            item.key.names(visit);
            item.holder.iter_mut().for_each(|holder| visit(Id::Owner(holder)));
        }
    }
}
