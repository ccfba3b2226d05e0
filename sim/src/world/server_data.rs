//! What the servers hold when no client is connected.

use super::clock::START;
use super::state::Row;
use super::{ServerState, View, World};
use crate::names::{Id, OwnerId, PER_CLIENT, VisitIds, slot_of, who};
use crate::zookeeper::ZooKeeper;
use overtake_base::footprints::Footprints;
use overtake_base::record::{INITIAL_SLOT, Ignored, Record};
use overtake_stores::server::ServerSet;

const _: () = assert!(INITIAL_SLOT >= super::MOST_CLIENTS);

/// The data of all servers at one time, without sessions, connections and transactions.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerData {
    pub(super) zookeeper: ZooKeeper,
    pub(super) stores: ServerSet,
    pub(super) now: u64,
}

impl ServerData {
    /// The Unix time in milliseconds at which a run starts.
    pub const START: i64 = START;

    /// The data with which a world starts.
    pub fn initial(zookeeper: ZooKeeper, mut stores: ServerSet) -> Self {
        stores.forget_clients();
        stores.start_clocks(START);
        Self { zookeeper, stores, now: 0 }
    }

    /// The data in a state, once every client's process is gone.
    pub fn of(view: &View<'_>) -> Self {
        let (mut zookeeper, mut stores) = (view.zookeeper().clone(), view.servers().clone());
        zookeeper.end_sessions();
        stores.forget_clients();
        if !view.world().has_clock() {
            stores.start_clocks(START);
        }
        Self { zookeeper, stores, now: 0 }.at(view.now().as_millis() as u64)
    }

    /// The milliseconds since the start.
    pub fn now(&self) -> u64 {
        self.now
    }

    /// The data at a later time, when some of it may have expired.
    pub fn at(mut self, now: u64) -> Self {
        self.now = self.now.max(now);
        self.stores.expire_until(START + self.now as i64);
        self
    }

    /// The same data at the start of a run, with the TTLs that it has left.
    pub fn rewound(mut self) -> Self {
        self.stores.stop_clocks(START);
        Self::initial(self.zookeeper, self.stores)
    }

    /// What a program that ran alone has left, as the initial data of a world.
    pub fn into_initial(mut self) -> (ZooKeeper, ServerSet) {
        self.give_ids_to(INITIAL_SLOT);
        self.stores.stop_clocks(START);
        (self.zookeeper, self.stores)
    }

    /// The keys, documents and nodes.
    pub fn records(&self, ignored: &Ignored) -> Vec<Record> {
        let mut records = self.stores.records(ignored, START + self.now as i64);
        records.extend(self.zookeeper.records(ignored));
        records
    }

    /// The records of this data and of another version of it, without the large data that they share.
    pub fn records_beside(&self, other: &Self, ignored: &Ignored) -> [Vec<Record>; 2] {
        let ([own, others], _) = self.stores.differences(&other.stores);
        [(self, own), (other, others)]
            .map(|(data, stores)| Self { zookeeper: data.zookeeper.clone(), stores, now: data.now }.records(ignored))
    }

    /// Renames the ids of the first client, so that another program can run in its slot.
    pub(super) fn vacate_first_slot(&mut self) {
        let mut last = INITIAL_SLOT;
        self.each_owner(|owner| last = last.max(slot_of(*owner)));
        self.give_ids_to(last + 1);
    }

    pub(super) fn give_ids_to(&mut self, slot: usize) {
        self.each_owner(|owner| {
            if slot_of(*owner) == 0 {
                *owner = who(slot, (*owner % PER_CLIENT).into());
            }
        });
        self.zookeeper.normalise();
        self.stores.normalise();
    }

    fn each_owner(&mut self, mut visit: impl FnMut(&mut OwnerId)) {
        let mut visit = |name: Id<'_>| match name {
            Id::Owner(owner) if *owner != OwnerId::MAX => visit(owner),
            _ => {}
        };
        self.zookeeper.names(&mut visit);
        self.stores.names(&mut visit);
    }
}

#[doc(hidden)]
impl World {
    /// Makes what each client has written part of the state. Call this before any search.
    pub fn track_writes(&mut self, ignored: Ignored) {
        let mut services = ServerState::clone(self.services.get(self.initial.services()));
        services.footprints = Footprints::tracking(ignored);
        self.initial = self.initial.with_services(self.services.intern(services));
    }
}

#[doc(hidden)]
impl<'a> View<'a> {
    /// The [groups](Record::group) to which the client has written without taking it back, each with whether the
    /// records were lasting then. The world must [track writes](World::track_writes).
    pub fn written_by(&self, slot: usize) -> impl Iterator<Item = (&'a str, bool)> + use<'a> {
        self.services().footprints.of(slot)
    }
}
