//! The servers of a world, other than ZooKeeper.

use std::any::Any;
use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;

use overtake_base::footprints::Footprints;
use overtake_base::names::{Id, OwnerId, VisitIds};
use overtake_base::record::{Ignored, Record};
use overtake_base::sort::Sort;
use rustc_hash::FxHasher;

use super::{AnyEvent, AnyExpiring, AnyReply, AnyRequest, AnyServer, Deadline, Kind, RecordNames, Server, in_millis};
use crate::{StoredValue, Stores};

/// A number is taken for a timestamp if it lies this far in the future, in milliseconds.
const TIMESTAMPS: RangeInclusive<i64> = 10..=24 * 3_600_000;

/// At most one [`Server`] of each kind. Times are milliseconds since 1970.
///
/// The methods that a search calls for each state are `#[inline]`, so that they are optimised with the engine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerSet {
    /// Properties borrow these, so they are stored in their released form.
    released: Stores,
    others: Vec<Box<dyn AnyServer>>,
}

impl Hash for ServerSet {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.released.hash(hasher);
        self.others.iter().for_each(|server| server.hash(hasher));
    }
}

impl From<Stores> for ServerSet {
    fn from(released: Stores) -> Self {
        Self { released, others: Vec::new() }
    }
}

impl ServerSet {
    /// The servers that [`Stores`] has fields for.
    #[inline]
    pub fn released(&self) -> &Stores {
        &self.released
    }

    /// Whether [`released`](Self::released) has all servers.
    pub fn is_released(&self) -> bool {
        self.others.is_empty()
    }

    /// Whether one of the servers is [real](super::Profile::is_real).
    pub fn has_real(&self) -> bool {
        self.others.iter().any(|server| server.kind().profile.is_real)
    }

    /// The servers, in a fixed order.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = &dyn AnyServer> {
        self.released.servers().chain(self.others.iter().map(|server| &**server))
    }

    /// Like [`iter`](Self::iter), but mutable.
    #[inline]
    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut dyn AnyServer> {
        self.released.servers_mut().chain(self.others.iter_mut().map(|server| &mut **server))
    }

    /// Whether there is no server.
    #[inline]
    pub fn is_empty(&self) -> bool {
        !self.released.any() && self.others.is_empty()
    }

    /// The server of this kind, if there is one.
    #[inline]
    pub fn get(&self, kind: &Kind) -> Option<&dyn AnyServer> {
        self.iter().find(|server| server.kind() == kind)
    }

    /// The server of this type, if there is one.
    pub fn of<S: Server>(&self) -> Option<&S> {
        (self.get(S::KIND)? as &dyn Any).downcast_ref()
    }

    /// The server that a message belongs to.
    ///
    /// # Panics
    /// If there is none.
    #[inline]
    pub fn at(&self, kind: &Kind) -> &dyn AnyServer {
        self.get(kind).unwrap_or_else(|| absent(kind))
    }

    /// Like [`at`](Self::at), but mutable.
    #[inline]
    pub fn at_mut(&mut self, kind: &Kind) -> &mut dyn AnyServer {
        self.iter_mut().find(|server| server.kind() == kind).unwrap_or_else(|| absent(kind))
    }

    /// Adds an empty server unless there is one of this kind, and [deploys](Server::deploy) it.
    ///
    /// # Panics
    /// If the kind has no [`Server`].
    pub fn deploy(&mut self, kind: &Kind, instances: Option<usize>) {
        if self.get(kind).is_none() {
            let empty = kind.create.expect("the kind is a store")();
            self.others.extend(self.released.adopt(empty));
            self.others.sort_by_key(|server| server.kind().name);
        }
        self.at_mut(kind).deploy(instances);
    }

    /// Restores the canonical order of the contents after ids were renamed.
    #[inline]
    pub fn normalise(&mut self) {
        self.iter_mut().for_each(|server| server.normalise());
    }

    /// The client has crashed.
    pub fn died(&mut self, client: OwnerId) {
        self.iter_mut().for_each(|server| server.died(client));
    }

    /// The client's process has exited.
    pub fn ended(&mut self, client: OwnerId) {
        self.iter_mut().for_each(|server| server.ended(client));
    }

    /// Keeps the data for another world.
    pub fn forget_clients(&mut self) {
        self.iter_mut().for_each(|server| server.forget_clients());
    }

    /// The enabled events.
    #[inline]
    pub fn events(&self) -> Vec<AnyEvent> {
        self.iter().flat_map(|server| server.events()).collect()
    }

    /// Makes the servers follow the shared clock.
    pub fn start_clocks(&mut self, now: i64) {
        self.iter_mut().for_each(|server| server.start_clock(now));
        self.set_time(now);
    }

    /// Undoes [`start_clocks`](Self::start_clocks), and goes back to `start`.
    pub fn stop_clocks(&mut self, start: i64) {
        self.iter_mut().for_each(|server| server.stop_clock(start));
    }

    /// Moves the clocks. What is due stays until it [expires](Self::expire).
    #[inline]
    pub fn set_time(&mut self, now: i64) {
        self.iter_mut().for_each(|server| server.set_time(now));
    }

    /// Everything that will expire. Leases come first, because stored hunts depend on the order of steps.
    #[inline]
    pub fn deadlines(&self) -> Vec<Deadline<AnyExpiring>> {
        let mut deadlines = Vec::new();
        self.iter().for_each(|server| deadlines.append(&mut server.deadlines()));
        deadlines.order_by_key(|deadline| !deadline.is_lease);
        deadlines
    }

    /// Those of the [`deadlines`](Self::deadlines) that may be over at this time.
    #[inline]
    pub fn due(&self, now: i64) -> Vec<Deadline<AnyExpiring>> {
        let mut due = self.deadlines();
        due.retain(|deadline| deadline.earliest <= now);
        due
    }

    /// Lets something expire.
    pub fn expire(&mut self, what: &AnyExpiring) {
        self.at_mut(what.kind()).expire(what);
    }

    /// Moves the clocks to `now`, and removes what may have expired by then.
    pub fn expire_until(&mut self, now: i64) {
        self.set_time(now);
        for deadline in self.due(now) {
            self.expire(&deadline.what);
        }
    }

    /// When the next blocked call times out.
    #[inline]
    pub fn next_timeout(&self) -> Option<i64> {
        self.iter().filter_map(|server| server.next_timeout()).min()
    }

    /// The instants in the near future that the data names, such as the deadline in the value of a lock.
    #[inline]
    pub fn timestamps(&self, now: i64) -> Vec<i64> {
        let instants = self.iter().flat_map(|server| server.numbers(now + TIMESTAMPS.end())).flat_map(in_millis);
        instants.filter(|at| TIMESTAMPS.contains(&at.saturating_sub(now))).collect()
    }

    /// A hash of the data, without its deadlines.
    #[inline]
    pub fn data_print(&self) -> u64 {
        let mut hasher = FxHasher::default();
        self.iter().for_each(|server| server.hash_data(&mut hasher));
        hasher.finish()
    }

    /// Two versions of the same servers [without the large data that they share](Server::differences), and whether
    /// there is such data.
    pub fn differences(&self, other: &Self) -> ([Self; 2], bool) {
        let [mut own, mut other] = [self.clone(), other.clone()];
        let mut is_partial = false;
        for (own, other) in own.iter_mut().zip(other.iter_mut()) {
            is_partial |= own.keep_differences(other);
        }
        ([own, other], is_partial)
    }

    /// The stored items for a reader, each with a stable name.
    pub fn contents(&self) -> Vec<(String, String)> {
        self.iter().flat_map(|server| server.contents()).collect()
    }

    /// The committed data at the time `now`.
    pub fn records(&self, ignored: &Ignored, now: i64) -> Vec<Record> {
        self.iter().flat_map(|server| server.records(self.record_names(ignored), now)).collect()
    }

    /// For imagined states: changes the stored values, and keeps those for which `keep` returns `true`.
    pub fn retain(&mut self, keep: &mut dyn FnMut(&mut StoredValue) -> bool) {
        self.iter_mut().for_each(|server| server.retain(keep));
    }

    fn record_names<'a>(&self, ignored: &'a Ignored) -> RecordNames<'a> {
        RecordNames { ignored, has_shared_keys: self.iter().filter(|it| it.kind().profile.has_keys).count() > 1 }
    }

    /// Credits what one step of a call has changed since `before` to the client at `slot`.
    pub fn note_writes(
        &mut self,
        before: &Self,
        slot: usize,
        (request, reply): (&AnyRequest, Option<&AnyReply>),
        footprints: &mut Footprints,
    ) {
        let Some(ignored) = footprints.ignored().cloned() else { return };
        let (kind, names) = (request.kind(), self.record_names(&ignored));
        let writes = self.at_mut(kind).writes(before.at(kind), request, reply, names);
        let [before, after] = match !writes.accepted.is_empty() || self.data_print() != before.data_print() {
            true => before.differences(self).0.map(|servers| servers.records(&ignored, 0)),
            false => Default::default(),
        };
        footprints.record(slot, &before, &after, &writes);
        if self.at(kind).has_skipped_locked_data() {
            footprints.record_skip(slot);
        }
    }
}

pub(crate) fn absent(kind: &Kind) -> ! {
    panic!("a call goes to {}, and the world has none", kind.noun)
}

impl VisitIds for ServerSet {
    #[inline]
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.iter_mut().for_each(|server| server.names(visit));
    }
}
