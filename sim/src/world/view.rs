//! Read-only views of a state, for properties and explanations.

mod connections;

use std::time::Duration;

use overtake_recipes::Value;

use super::server_state::ServerState;
use super::state::Row;
use super::{AbandonedCall, Budget, CRASHED, CallStatus, ClientState, Fault, World};
use crate::client::holders::CANDIDATE_MARKS;
use crate::names::Text;
use crate::program::{HOLDER_MARKS, Operation, Outcome, Output, ProgramState};
use crate::world::looks::{self, Named};
use crate::world::resource::Resource;
use crate::zookeeper::ZooKeeper;
use crate::zookeeper::ensemble::Ensemble;
use overtake_stores::server::{AnyProgress, AnyRequest, ServerSet};
use overtake_stores::{inside, mongodb, outside};

/// A read-only view of one state. Properties read the clients and the servers through it.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    world: &'a World,
    row: &'a [u32],
}

impl World {
    /// Whether the item that a property reads existed in any state visited so far.
    pub fn ever_had(&self, named: &Named) -> bool {
        let met = |is_there: &dyn Fn(&ServerState) -> bool| {
            (0..self.services.len() as u32).any(|number| is_there(self.services.get(number)))
        };
        match named {
            Named::Mark(name) => {
                (0..self.automaton.len() as u32).any(|node| self.automaton.state(node).mark(name).is_some())
            }
            Named::Node(path) => met(&|services| services.zookeeper().node(*path).is_some()),
            Named::Collection(_) | Named::Key(_) | Named::Queue(_) => {
                met(&|services| services.stores.iter().any(|server| server.has(named)))
            }
            Named::Writes => {
                met(&|services| services.resource.as_ref().is_some_and(|resource| resource.was_written()))
                    && !met(&|services| services.resource.as_ref().is_some_and(|resource| resource.has_unjudged))
            }
        }
    }

    /// Whether the data that a property reads differed from its initial value in any state visited so far. Returns
    /// `true` for an item that is not data. Data that is merely missing does not count as a change if a fault can make
    /// a server lose it.
    pub fn ever_changed(&self, named: &Named) -> bool {
        let data = |number: u32| -> Option<Vec<_>> {
            let values = self.services.get(number).stores.iter().map(|server| server.values(named));
            Some(values.collect::<Option<Vec<_>>>()?.concat())
        };
        let Some(first) = data(0).filter(|_| matches!(named, Named::Collection(_) | Named::Key(_))) else {
            return true;
        };
        let losses = [Fault::KeyExpiry, Fault::Eviction, Fault::NodeLoss, Fault::NodeRestart];
        let may_lose = self.setup.budget.iter().any(|(fault, most)| most > 0 && losses.contains(&fault));
        let differs = |now: Vec<_>| now.iter().any(|one| !first.contains(one)) || !may_lose && now != first;
        (1..self.services.len() as u32).filter_map(data).any(differs)
    }

    /// Whether a client had set the expiration of a key in any state so far. A hash table knows this only if it
    /// [tracks holders](crate::stores::HashTable::tracking_holders).
    pub fn ever_had_a_held_key(&self) -> bool {
        (0..self.services.len() as u32).any(|at| self.services.get(at).stores.iter().any(|it| it.has_held_key()))
    }

    /// Returns the fault that was injected between two consecutive states, if any.
    pub fn struck(&self, before: &[u32], after: &[u32]) -> Option<Fault> {
        let left = |state: &[u32]| (state.budget(), self.services.get(state.services()).faults);
        Fault::spent(left(before), left(after))
    }
}

/// A read-only view of one client in a state.
#[derive(Clone, Copy, Debug)]
pub struct ClientView<'a> {
    world: &'a World,
    pub(crate) client: &'a ClientState,
    slot: usize,
    /// The one connection to ZooKeeper that the view is restricted to, if any.
    connection: Option<u8>,
    row: &'a [u32],
}

impl<'a> View<'a> {
    pub(super) fn new(world: &'a World, row: &'a [u32]) -> Self {
        Self { world, row }
    }

    /// The world that this state belongs to.
    pub fn world(&self) -> &'a World {
        self.world
    }

    /// ZooKeeper's state. In an ensemble this is the leader's, which has every committed write.
    pub fn zookeeper(&self) -> &'a ZooKeeper {
        self.services().zookeeper()
    }

    /// Whether the programs can use ZooKeeper.
    pub fn has_zookeeper(&self) -> bool {
        self.world.setup.programs.iter().any(|program| program.has_zookeeper())
    }

    /// All ZooKeeper servers.
    pub fn ensemble(&self) -> &'a Ensemble {
        &self.services().ensemble
    }

    /// The resource that the lock protects, if the scenario has one.
    pub fn resource(&self) -> Option<&'a Resource> {
        let resource = self.services().resource.as_deref();
        if resource.is_none() {
            looks::writes();
        }
        resource
    }

    /// The servers other than ZooKeeper.
    #[doc(hidden)]
    pub fn servers(&self) -> &'a ServerSet {
        &self.services().stores
    }

    /// Returns the value of a key in the hash table, as stored on the node that owns the key.
    ///
    /// # Panics
    /// If the scenario has no hash table.
    pub fn item(&self, key: &str) -> Option<Value> {
        self.servers().released().dht.as_ref().expect("the world has a hash table").value(key)
    }

    /// Returns the committed documents of a collection, in insertion order.
    ///
    /// # Panics
    /// If the scenario has no document store.
    pub fn documents(&self, collection: &str) -> Vec<Value> {
        let store = self.servers().released().documents.as_ref().expect("the world has a document store");
        store.all(collection).iter().cloned().map(outside).collect()
    }

    /// Returns the committed document with this `_id`.
    ///
    /// # Panics
    /// If the scenario has no document store.
    pub fn document(&self, collection: &str, id: impl Into<Value>) -> Option<Value> {
        let store = self.servers().released().documents.as_ref().expect("the world has a document store");
        let id = inside(id.into());
        let is_it = |other| mongodb::same(other, &id);
        store.all(collection).iter().find(|document| document.at("_id").is_some_and(is_it)).cloned().map(outside)
    }

    /// Returns the bodies of a queue's unacknowledged messages, oldest first.
    ///
    /// # Panics
    /// If the scenario has no queues.
    pub fn messages(&self, queue: &str) -> Vec<Value> {
        let queues = self.servers().released().messages.as_ref().expect("the world has queues");
        queues.unacknowledged(queue).map(|message| outside(message.body)).collect()
    }

    pub(crate) fn services(&self) -> &'a ServerState {
        self.world.services.get(self.row.services())
    }

    /// The time since the start of the run. It stays zero for models, which have no clock.
    pub fn now(&self) -> Duration {
        Duration::from_millis(self.world.clock(self.row).map_or(0, |clock| clock.now))
    }

    /// How many inputs the run has handled in another order of tasks or threads.
    #[doc(hidden)]
    pub fn reorderings(&self) -> u8 {
        self.world.clock(self.row).map_or(0, |clock| clock.reorderings)
    }

    /// The faults that can still be injected.
    pub fn budget(&self) -> Budget {
        Budget::unpack((self.row.budget(), self.services().faults))
    }

    /// Iterates over the clients in slot order.
    pub fn clients(&self) -> impl Iterator<Item = ClientView<'a>> + use<'a> {
        let view = *self;
        (0..self.world.setup.clients.len()).map(move |slot| view.client(slot))
    }

    /// Returns the client at this slot. Slots start at 0.
    ///
    /// # Panics
    /// If the scenario has no such client.
    pub fn client(&self, slot: usize) -> ClientView<'a> {
        let (wanted, clients) = (slot + 1, self.world.setup.clients.len());
        assert!(wanted <= clients, "a property asks for client {wanted} of {clients}: add clients");
        let (world, client) = (self.world, self.world.clients.get(self.row.client(slot)));
        ClientView { world, client, slot, connection: None, row: self.row }
    }

    /// Whether every client has [finished](ClientView::is_over) or crashed. Calls that no client waits for may still be
    /// in flight.
    pub fn everybody_is_done(&self) -> bool {
        self.clients().all(|c| c.is_over())
    }
}

impl<'a> ClientView<'a> {
    /// Whether the client has passed over data that was locked, as `SKIP LOCKED` does, and has left no write. The world
    /// must [track writes](World::track_writes).
    #[doc(hidden)]
    pub fn has_only_skipped(&self) -> bool {
        let footprints = &self.world.services.get(self.row.services()).footprints;
        footprints.has_skipped(self.slot) && footprints.of(self.slot).next().is_none()
    }

    /// The client's index in the scenario, starting at 0.
    pub fn slot(&self) -> usize {
        self.slot
    }

    /// The client's name.
    pub fn name(&self) -> &'a str {
        &self.world.setup.clients[self.slot].name
    }

    /// Whether the client's process has crashed and not been restarted.
    pub fn is_crashed(&self) -> bool {
        self.client.node == CRASHED
    }

    /// Whether the client is a worker that runs in the background.
    #[doc(hidden)]
    pub fn is_background(&self) -> bool {
        self.world.workers.contains(self.slot)
    }

    /// Whether the client is a background worker that has stopped because it was idle.
    fn is_stopped(&self) -> bool {
        self.is_background() && self.world.has_stopped_workers(self.row)
    }

    /// How long the client's process has been running. This is zero before it starts, after it ends, and for models.
    pub fn running_for(&self) -> Duration {
        let clock = self.world.clock(self.row).filter(|_| !self.is_over());
        let started = clock.filter(|clock| clock.clients[self.slot].phase.has_started());
        Duration::from_millis(started.map_or(0, |clock| clock.now - clock.clients[self.slot].origin))
    }

    /// Whether the client has started. Production code may start late.
    pub fn has_started(&self) -> bool {
        self.world.clock(self.row).is_none_or(|clock| clock.clients[self.slot].phase.has_started())
    }

    /// Whether the client is production code that repeats its requests forever without changing anything.
    pub fn is_polling(&self) -> bool {
        let clock = self.world.clock(self.row).filter(|_| !self.is_stopped());
        clock.is_some_and(|clock| clock.is_stalled && clock.clients[self.slot].has_polled)
    }

    /// Whether the client has finished or crashed. A finished client may still have background tasks that wait.
    pub fn is_over(&self) -> bool {
        self.client.is_over(&self.world.automaton) || self.is_stopped()
    }

    /// Returns the lines that production code has logged since the state `before`. With `None`, returns the lines that
    /// it logged at its start.
    pub fn logged_since(&self, before: Option<&ClientView<'_>>) -> Vec<String> {
        looks::details();
        let (was, is) = (before.map(|before| before.client.node), self.client.node);
        match is == CRASHED || was == Some(is) || was == Some(CRASHED) {
            true => Vec::new(),
            false => self.world.automaton.logged(was, is),
        }
    }

    /// The client's node in the automaton, or `None` if the client has crashed.
    #[doc(hidden)]
    pub fn state(&self) -> Option<&'a ProgramState> {
        looks::details();
        self.stands()
    }

    fn stands(&self) -> Option<&'a ProgramState> {
        self.client.key(&self.world.automaton)
    }

    /// Whether the scenario allows this client to return an error.
    pub fn may_fail(&self) -> bool {
        self.world.setup.clients[self.slot].may_fail
    }

    /// Returns the value of a mark, with the world's ids. The result is `None` if the mark is not set, and `Some(None)`
    /// if it has no value.
    pub fn mark(&self, name: &str) -> Option<Option<Text>> {
        looks::mark(name);
        let mut value = self.stands()?.mark(name)?;
        self.client.resolve(&self.world.automaton, &mut value);
        self.world.own_names(&mut value, self.slot, false);
        Some(value)
    }

    /// Returns the value that the client passed to [`Context::mark_with`](crate::program::Context::mark_with), as a
    /// string.
    pub fn shown(&self, name: &str) -> Option<String> {
        self.mark(name).flatten().map(|text| text.full())
    }

    /// Whether a mark is set.
    pub fn is_marked(&self, name: &str) -> bool {
        looks::mark(name);
        self.stands().is_some_and(|key| key.mark(name).is_some())
    }

    /// The names of the marks that are set.
    pub fn marks(&self) -> impl Iterator<Item = &'static str> + use<'a> {
        let all = self.stands().into_iter().flat_map(|key| key.marks.iter().map(|m| m.0));
        all.filter(|mark| !CANDIDATE_MARKS.contains(mark))
    }

    /// How the program ended, if it has.
    pub fn outcome(&self) -> Option<&'a Outcome> {
        self.stands()?.outcome.as_ref().or_else(|| self.is_stopped().then_some(&Outcome::Finished))
    }

    /// What the client has told its caller; `None` if it has crashed.
    #[doc(hidden)]
    pub fn output(&self) -> Option<&'a Output> {
        Some(self.stands()?.output())
    }

    /// The client's results and effects, with the ids of the world. The effects outlive a crash.
    #[doc(hidden)]
    pub fn declared(&self) -> crate::program::Declared {
        let mut declared = self.client.declared(&self.world.automaton);
        self.world.own_names(&mut declared, self.slot, false);
        declared
    }

    /// The marks of the holders in the client's process: `holds`, and one more for each time that production code has
    /// set that again.
    #[doc(hidden)]
    pub fn holder_marks(&self) -> impl Iterator<Item = &'static str> + use<'a> {
        looks::mark(HOLDER_MARKS[0]);
        self.marks_among(&HOLDER_MARKS)
    }

    /// The marks that stand for the client's holders, and those of holders that may not have left.
    #[doc(hidden)]
    pub fn possible_holder_marks(&self) -> impl Iterator<Item = &'static str> + use<'a> {
        self.holder_marks().chain(self.marks_among(&CANDIDATE_MARKS))
    }

    fn marks_among(&self, names: &'static [&'static str]) -> MarksAmong<'a> {
        MarksAmong { marks: self.stands().map_or(&[][..], |key| &key.marks).iter(), names }
    }

    /// The number of requests since the last event or change of marks, up to 15. This is 0 unless the scenario counts
    /// requests.
    pub fn requests_since_event(&self) -> u8 {
        self.state().map_or(0, |key| key.since)
    }

    /// The client's pending operations, in the world's names.
    #[doc(hidden)]
    pub fn pending_operations(&self) -> impl Iterator<Item = Operation> {
        self.state().into_iter().flat_map(|key| &key.ops).map(|op| {
            let mut op = op.clone();
            self.client.resolve(&self.world.automaton, &mut op);
            self.world.own_names(&mut op, self.slot, false);
            op
        })
    }

    /// Describes the operations that the client is waiting for.
    pub fn waits_for(&self) -> Vec<String> {
        let ops = self.pending_operations().filter_map(|op| {
            Some(match op {
                Operation::Request(request, _) => format!("the reply to {request}"),
                Operation::Watch(Some(_), path, _) => format!("an event on {}", path.short()),
                Operation::Watch(None, ..) | Operation::Interrupt => return None,
                Operation::Ready(_) => "nothing (an answer is there)".into(),
                // A client that has stalled with a timer only sends heartbeats.
                Operation::Timer(_) if self.world.clock(self.row).is_some_and(|clock| clock.is_stalled) => {
                    return None;
                }
                Operation::Timer(_) => "a timer".into(),
                Operation::Work(label) => format!("its own work ({label})"),
                Operation::Choice(_) => "a choice".into(),
                Operation::Call(call, _) => format!("the answer to {call}"),
                Operation::Effect(effect) => format!("the storage to answer its write ({})", effect.token),
            })
        });
        ops.collect()
    }

    /// Whether the client waits for the resource to accept or reject a write.
    #[doc(hidden)]
    pub fn has_pending_write(&self) -> bool {
        looks::details();
        self.state().is_some_and(|key| key.ops.iter().any(|op| matches!(op, Operation::Effect(_))))
    }

    /// The status of each pending store call, oldest first.
    #[doc(hidden)]
    pub fn statuses(&self) -> &'a [CallStatus] {
        looks::details();
        &self.client.flights
    }

    /// The store calls that are still in flight although the client no longer waits for them.
    #[doc(hidden)]
    pub fn abandoned_calls(&self) -> &'a [AbandonedCall] {
        looks::details();
        &self.client.late_calls
    }

    /// Describes the client's pending store calls, oldest first.
    pub fn calls(&self) -> Vec<String> {
        looks::details();
        let calls = (0..self.client.flights.len())
            .map(|at| self.world.call_at(self.client, self.slot, at as u8).0.without_options());
        calls.map(|call| call.to_string()).collect()
    }

    /// Returns the pending store call at this index, with the world's ids, and the store's progress on it.
    #[doc(hidden)]
    pub fn pending_call(&self, at: usize) -> Option<(AnyRequest, Option<AnyProgress>)> {
        looks::details();
        let open = (at < self.client.flights.len()).then(|| self.world.call_at(self.client, self.slot, at as u8));
        open.map(|(call, progress)| (call.without_options(), progress))
    }
}

/// The marks of a client that have one of the names. Iterator adapters would be compiled in the crate of the property,
/// which may be unoptimised.
struct MarksAmong<'a> {
    marks: std::slice::Iter<'a, (&'static str, Option<Text>)>,
    names: &'static [&'static str],
}

impl Iterator for MarksAmong<'_> {
    type Item = &'static str;

    #[inline(never)]
    fn next(&mut self) -> Option<&'static str> {
        self.marks.by_ref().map(|mark| mark.0).find(|mark| self.names.contains(mark))
    }
}
