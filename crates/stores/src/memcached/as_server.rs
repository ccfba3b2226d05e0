//! The hash table as a [`Server`].

use std::hash::{Hash, Hasher};

use overtake_base::access_log::Named;
use overtake_base::fault::Fault;
use overtake_base::names::{Data, OwnerId, Text};
use overtake_base::record::{Life, Record};
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::dht::Node;
use rustc_hash::FxHashMap;

use super::metadata::payload;
use super::ring::MOST_NODES;
use super::{HashTable, Inner, Progress, Request, Response};
use crate::Value;
use crate::locks::Locks;
use crate::seized::Seized;
use crate::server::{
    Deadline, Endpoint, Features, Kind, Profile, RecordNames, Served, Server, Wording, Writes, numbers_in_value,
};
use crate::value::{shape, short, take_texts};

#[doc(hidden)]
pub static KIND: Kind = Kind {
    name: "memcached",
    title: "memcached",
    noun: "a hash table",
    builder: "`.hash_table(…)`, or `.memcached(1)` for production code,",
    faults: &[Fault::KeyExpiry, Fault::Eviction, Fault::NodeLoss, Fault::NodeReturn, Fault::NodeRestart],
    profile: Profile { has_keys: true, ..Profile::SIMULATED },
    endpoint: Some(Endpoint {
        advertised: 916..=952,
        default_port: 11211,
        members: 1,
        url: |address| address,
        variable: "MEMCACHED",
        first_variable: None,
        settings: &[],
        instances: Some("nodes"),
        wording: Wording { as_sent, ..Wording::PLAIN },
    }),
    create: Some(|| Box::new(HashTable::default())),
};

/// The `PUT` of models is memcached's `ADD`.
fn as_sent(call: String) -> String {
    call.strip_prefix("PUT ").map(|rest| format!("ADD {rest}")).unwrap_or(call)
}

impl HashTable {
    /// Says which node is meant, if there are several.
    fn place(&self, node: Node) -> String {
        if self.nodes().len() > 1 { format!(" at node {}", node.0 + 1) } else { String::new() }
    }

    fn record_name(&self, node: Node, key: Text, names: RecordNames<'_>) -> String {
        names.ignored.text(key) + if names.has_shared_keys { " in memcached" } else { "" } + &self.place(node)
    }
}

/// The item that the request writes or deletes, whatever its value is.
fn overwritten(request: &Request) -> Option<(Node, Text)> {
    match request {
        Request::Set(node, key, ..) | Request::Replace(node, key, ..) | Request::Del(node, key) => Some((*node, *key)),
        _ => None,
    }
}

impl Server for HashTable {
    type Request = Request;
    type Reply = Response;
    type Progress = Progress;
    type Event = Inner;
    type Expiring = (Node, Text);

    const KIND: &'static Kind = &KIND;

    fn instances(&self) -> usize {
        self.nodes().len()
    }

    /// The builder rejects too many nodes, but its getters also work on a scenario that it rejects.
    fn deploy(&mut self, instances: Option<usize>) {
        *self = std::mem::take(self).into_memcached(instances.unwrap_or(1).min(MOST_NODES.into()) as u8);
    }

    fn enable(&mut self, features: Features) {
        if features.holders {
            *self = std::mem::take(self).tracking_holders();
        }
        self.locks_mut().filter(|_| features.locks).into_iter().for_each(Locks::track);
    }

    fn normalise(&mut self) {
        Self::normalise(self);
    }

    fn describe_request(request: &Request) -> String {
        short(request)
    }

    fn describe_reply(reply: &Response) -> String {
        short(reply)
    }

    fn outlives_its_caller(request: &Request) -> bool {
        !matches!(request, Request::Get(..) | Request::GetMany(..))
    }

    fn instance(request: &Request) -> u8 {
        request.node().0
    }

    fn hash_operation(request: &Request, mut hasher: &mut dyn Hasher) {
        std::mem::discriminant(request).hash(&mut hasher);
    }

    fn take_strings(request: &Request, sink: &mut dyn Hasher) -> Option<Request> {
        Some(take_texts(request.clone(), sink))
    }

    fn serve(&mut self, caller: OwnerId, request: &Request, progress: Option<&Progress>) -> Served<Response, Progress> {
        Self::serve(self, caller, request, progress)
    }

    fn serve_at_once(&mut self, caller: OwnerId, request: &Request) -> Option<Result<Response, StoreError>> {
        let mut progress = None;
        loop {
            match Self::serve(self, caller, request, progress.as_ref()) {
                Served::Done(result) => return Some(result),
                Served::Going(going) => progress = Some(going),
                Served::Waits => unreachable!("no request waits"),
            }
        }
    }

    fn is_unobserved(&self, _: OwnerId) -> bool {
        true
    }

    fn forget_clients(&mut self) {
        Self::forget_clients(self);
    }

    fn ring_version(&self) -> u16 {
        Self::ring_version(self)
    }

    fn ring_changes(&self) -> bool {
        Self::ring_changes(self)
    }

    fn events(&self) -> Vec<Inner> {
        self.inner()
    }

    fn fault(event: &Inner) -> Option<Fault> {
        Self::fault(event)
    }

    fn take(&mut self, event: &Inner) {
        Self::take(self, event);
    }

    fn describe_event(&self, event: &Inner) -> String {
        self.describe(event)
    }

    fn start_clock(&mut self, now: i64) {
        self.follow_clock(now);
    }

    fn stop_clock(&mut self, _: i64) {
        Self::stop_clock(self);
    }

    fn set_time(&mut self, now: i64) {
        Self::set_time(self, now);
    }

    fn deadlines(&self) -> Vec<Deadline<(Node, Text)>> {
        let deadlines = Self::deadlines(self);
        deadlines
            .map(|item| Deadline { holder: item.holder, ..Deadline::at(item.at + 1, (item.node, item.key)) })
            .collect()
    }

    fn expire(&mut self, (node, key): &(Node, Text)) {
        Self::take(self, &Inner::Expires(*node, *key));
    }

    fn describe_expiring(&self, (node, key): &(Node, Text)) -> String {
        key.short() + &self.place(*node)
    }

    fn numbers(&self, _: i64) -> Vec<i64> {
        let mut numbers = Vec::new();
        self.items().for_each(|(_, item)| numbers_in_value(&item.data, &mut numbers));
        numbers
    }

    fn records(&self, names: RecordNames<'_>, now: i64) -> Vec<Record> {
        let deadlines: FxHashMap<_, _> = Server::deadlines(self).into_iter().map(|it| (it.what, it.earliest)).collect();
        let ignored = names.ignored;
        let kept = self.items().filter(|(_, item)| !ignored.covers(&ignored.text(item.key)));
        let records = kept.map(|(node, item)| {
            let life = deadlines.get(&(node, item.key)).map_or(Life::Lasting, |due| Life::Expiring(due - now));
            let (name, value) = (self.record_name(node, item.key, names), shape(payload(&item.data), &[], ignored));
            Record { group: name.clone(), name, value, life, is_cached: true }
        });
        records.collect()
    }

    fn contents(&self) -> Vec<(String, String)> {
        let contents = self.items().map(|(node, item)| {
            (item.key.short() + &self.place(node), format!("{} (version {})", short(&item.data), item.version))
        });
        contents.collect()
    }

    fn differences(&self, other: &Self) -> Option<[Self; 2]> {
        self.nodes.iter().chain(&other.nodes).find(|node| node.is_large())?;
        let [mut first, mut second] = [self.clone(), other.clone()];
        for (own, other) in first.nodes.iter_mut().zip(&mut second.nodes) {
            [*own, *other] = own.differences(other);
        }
        Some([first, second])
    }

    fn hash_data(&self, mut hasher: &mut dyn Hasher) {
        self.items().for_each(|(node, item)| (node.0, item.key, &item.data).hash(&mut hasher));
        Self::deadlines(self).for_each(|deadline| (deadline.key, deadline.holder).hash(&mut hasher));
    }

    fn writes(&mut self, before: &Self, request: &Request, _: Option<&Response>, names: RecordNames<'_>) -> Writes {
        let version = |node: Node, key| before.nodes()[usize::from(node.0)].item(key).map(|item| item.version);
        let differences = Server::differences(self, before);
        let changed = differences.as_ref().map_or(&*self, |[own, _]| own).items();
        let stored = changed.filter(|(node, item)| version(*node, item.key) != Some(item.version));
        let accepted = stored.map(|(node, item)| self.record_name(node, item.key, names)).collect();
        // A `set` always changes the item, so only a `replace` or a `delete` can seek it in vain.
        let blind = Vec::from_iter(overwritten(request).map(|(node, key)| self.record_name(node, key, names)));
        Writes { accepted, sought: blind.clone(), blind }
    }

    fn has(&self, item: &Named) -> bool {
        Server::values(self, item).is_some_and(|values| !values.is_empty())
    }

    fn values(&self, named: &Named) -> Option<Vec<&Value>> {
        let items = self.items().filter(|(_, item)| matches!(named, Named::Key(key) if item.key == *key));
        Some(items.map(|(_, item)| &item.data).collect())
    }

    fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        Self::retain(self, keep);
    }

    fn has_held_key(&self) -> bool {
        Self::has_held_key(self)
    }

    fn seized(&self) -> Option<&Seized> {
        Self::seized(self)
    }

    fn is_lock(&self, key: &Data) -> bool {
        self.locks().is_some_and(|locks| locks.contains(key))
    }
}
