//! Hashes that are the same in every run and on every machine. The ids in a state are not, because they depend on the
//! order in which values were interned.

use std::hash::{BuildHasher, Hash, Hasher};
use std::mem::discriminant;

use rustc_hash::{FxBuildHasher, FxHasher};

use super::state::Row;
use super::{CRASHED, World};
use crate::names::{Id, VisitIds};
use crate::program::{Bind, Operation, ProgramState};

/// Erases the ids in a value. They depend on what a program remembers, and any difference shows in later steps.
fn without_names<T: VisitIds>(mut value: T) -> T {
    value.names(&mut |name| match name {
        Id::Sequence(v) => *v = 0,
        Id::Zxid(v) => *v = 0,
        Id::Owner(w) => *w = (*w).min(1),
    });
    value
}

/// A hash of a client's marks and of the kinds of operations that it waits for, without ids, values and times.
fn shape(key: &ProgramState) -> u64 {
    let mut hasher = FxHasher::default();
    key.marks.iter().for_each(|(name, _)| name.hash(&mut hasher));
    for op in &key.ops {
        discriminant(op).hash(&mut hasher);
        match op {
            Operation::Request(request, _) => discriminant(request).hash(&mut hasher),
            Operation::Work(label) => label.hash(&mut hasher),
            Operation::Call(call, _) => call.hash_operation(&mut hasher),
            _ => {}
        }
    }
    hasher.finish()
}

impl World {
    /// A stable hash of the servers with this id, which is the second word of a state.
    pub fn service_print(&self, services_id: u32) -> u64 {
        FxBuildHasher.hash_one(self.services.get(services_id))
    }

    /// A stable hash of the client with this id, which is a word of a state from the third on. It does not depend on
    /// the client's slot.
    pub fn client_print(&self, client_id: u32) -> u64 {
        let mut client = self.clients.get(client_id).clone();
        let node = if client.node == CRASHED { 0 } else { self.automaton.print(client.node) };
        client.node = 0;
        FxBuildHasher.hash_one((node, client))
    }

    /// The fault budget of a state, and the stable hashes of its servers and of each of its clients.
    #[doc(hidden)]
    pub fn state_prints(&self, row: &[u32]) -> Vec<u64> {
        let mut prints = vec![row.budget().into(), self.service_print(row.services())];
        prints.extend(row.clients(self.client_count()).iter().map(|client| self.client_print(*client)));
        prints
    }

    /// A hash of the servers' observable state, without the ids that tell which client created what.
    pub fn service_outline(&self, services_id: u32) -> u64 {
        FxBuildHasher.hash_one(without_names(self.services.get(services_id).clone()))
    }

    /// For a world with a clock: a hash that is the same in each round of a loop, although time passes, ids are drawn
    /// and clients count.
    #[doc(hidden)]
    pub fn loop_print(&self, row: &[u32]) -> u64 {
        let clients = row.clients(self.client_count()).iter().map(|client| self.clients.get(*client)).map(|client| {
            let flights: Vec<_> = client.flights.iter().map(discriminant).collect();
            let shape = client.key(&self.automaton).map(shape);
            let connections = client.connections().map(|(_, it)| (it.out.len(), it.incoming.len(), it.link));
            (shape, flights, connections.collect::<Vec<_>>())
        });
        let services = self.services.get(row.services());
        let paths: Vec<_> = services.zookeeper().nodes().map(|(path, _)| without_names(path)).collect();
        let data = without_names(services.stores.clone()).data_print();
        FxBuildHasher.hash_one((row.budget(), services.faults, paths, data, clients.collect::<Vec<_>>()))
    }

    /// Whether something waits for time to pass: a client's timer or `work()`, a TTL, or the session of a dead client.
    /// Timers of the clients in `but` do not count.
    #[doc(hidden)]
    pub fn waits_for_time(&self, row: &[u32], but: &[usize]) -> bool {
        let is_timed = |op: &Operation| matches!(op, Operation::Timer(_) | Operation::Work(_));
        let view = self.view(row);
        let mut others = view.clients().filter(|client| !but.contains(&client.slot()));
        others.any(|client| client.state().is_some_and(|key| key.ops.iter().any(is_timed)))
            || self.clock(row).is_some_and(|clock| {
                let mut clients = clock.clients.iter().enumerate();
                clients.any(|(slot, client)| !but.contains(&slot) && !client.sessions.is_empty())
            })
            || !view.servers().deadlines().is_empty()
    }

    /// A hash of the client's observable state: its pending operations, its marks and its messages in flight.
    pub fn client_outline(&self, client_id: u32) -> u64 {
        let mut client = self.clients.get(client_id).clone();
        client.bind = Bind::default();
        let node = (client.node != CRASHED).then(|| without_names(self.automaton.state(client.node).seen()));
        client.node = 0;
        FxBuildHasher.hash_one((node, without_names(client)))
    }
}
