//! A state as values, for properties and stories.

use std::time::Duration;

use overtake_recipes::Value;

use super::clock::Phase;
use super::services::Services;
use super::{Budget, CRASHED, Client, Fault, Flight, Frame, LateCall, Link, World};
use crate::names::{OwnerId, Text};
use crate::program::{NodeKey, OpView, Outcome};
use crate::stores::{Call, Progress, Stores, inside, outside, redis};
use crate::world::looks::{self, Named};
use crate::world::resource::Resource;
use crate::zookeeper::ensemble::Ensemble;
use crate::zookeeper::{Request, ZooKeeper};

/// A state of a world.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    world: &'a World,
    words: &'a [u32],
}

impl World {
    /// Whether what a property asks for was there in any state that was met so far.
    pub fn ever_had(&self, named: &Named) -> bool {
        let met = |is_there: &dyn Fn(&Services) -> bool| {
            (0..self.services.len() as u32).any(|number| is_there(self.services.get(number)))
        };
        match named {
            Named::Mark(name) => {
                (0..self.automaton.len() as u32).any(|node| self.automaton.node(node).mark(name).is_some())
            }
            Named::Node(path) => met(&|services| services.zookeeper().node(*path).is_some()),
            Named::Collection(name) => met(&|services| {
                services.stores.documents.iter().flat_map(|store| store.collections()).any(|(other, _)| other == name)
            }),
            Named::Key(key) => met(&|services| {
                let stores = &services.stores;
                stores.dht.iter().flat_map(|table| table.items()).any(|(_, item)| item.key == *key)
                    || stores.redis.iter().any(|redis| redis.items().any(|(_, name, _)| **name == *key.to_bytes()))
            }),
            Named::Writes => {
                met(&|services| services.resource.as_ref().is_some_and(|resource| resource.was_written()))
                    && !met(&|services| services.resource.as_ref().is_some_and(|resource| resource.has_unjudged))
            }
            Named::Queue(name) => met(&|services| {
                services.stores.messages.iter().flat_map(|queues| queues.queues()).any(|(other, _)| other == name)
            }),
        }
    }

    /// Whether the data that a property asks for was another one in any state that was met so far; true for what is no data. That some is
    /// missing says nothing where servers may lose it.
    pub fn ever_changed(&self, named: &Named) -> bool {
        let data = |number: u32| -> Vec<_> {
            let stores = &self.services.get(number).stores;
            match named {
                Named::Collection(name) => stores.documents.iter().flat_map(|store| store.all(name)).collect(),
                Named::Key(key) => {
                    let items = stores.dht.iter().flat_map(|table| table.items());
                    items.filter(|(_, item)| item.key == *key).map(|(_, item)| &item.data).collect()
                }
                _ => Vec::new(),
            }
        };
        let is_data = matches!(named, Named::Collection(_) | Named::Key(_)) && self.setup.stores.redis.is_empty();
        let losses = [Fault::KeyExpiry, Fault::Eviction, Fault::NodeLoss, Fault::NodeRestart];
        let may_lose = self.setup.budget.iter().any(|(fault, most)| most > 0 && losses.contains(&fault));
        let first = data(0);
        let is_other = |now: Vec<_>| now.iter().any(|one| !first.contains(one));
        !is_data || (1..self.services.len() as u32).any(|at| is_other(data(at)) || !may_lose && data(at) != first)
    }

    /// Whether a client had set the expiration of a key in any state so far. A hash table knows this only if it
    /// [tracks holders](crate::stores::HashTable::tracking_holders).
    pub fn ever_had_a_held_key(&self) -> bool {
        (0..self.services.len() as u32).map(|number| &self.services.get(number).stores).any(|stores| {
            let mut in_redis = stores.redis.iter().flat_map(|redis| redis.items());
            in_redis.any(|(_, _, item)| item.holder.is_some()) || stores.dht.iter().any(|table| table.has_held_key())
        })
    }

    /// The fault that a step has drawn on, by the states before and after it.
    pub fn struck(&self, before: &[u32], after: &[u32]) -> Option<Fault> {
        let left = |state: &[u32]| (state[0], self.services.get(state[1]).faults);
        Fault::spent(left(before), left(after))
    }
}

/// A client in a state of a world.
#[derive(Clone, Copy, Debug)]
pub struct ClientView<'a> {
    world: &'a World,
    client: &'a Client,
    slot: usize,
    words: &'a [u32],
}

impl<'a> View<'a> {
    pub(super) fn new(world: &'a World, words: &'a [u32]) -> Self {
        Self { world, words }
    }

    /// The world.
    pub fn world(&self) -> &'a World {
        self.world
    }

    /// The server; with several, the tree with all that is committed.
    pub fn zookeeper(&self) -> &'a ZooKeeper {
        self.services().zookeeper()
    }

    /// Whether the programs can use ZooKeeper.
    pub fn has_zookeeper(&self) -> bool {
        self.world.setup.programs.iter().any(|program| program.has_zookeeper())
    }

    /// All servers.
    pub fn ensemble(&self) -> &'a Ensemble {
        &self.services().ensemble
    }

    /// What the lock protects, in a world that has it.
    pub fn resource(&self) -> Option<&'a Resource> {
        let resource = self.services().resource.as_deref();
        if resource.is_none() {
            looks::writes();
        }
        resource
    }

    /// The stores for data.
    pub fn stores(&self) -> &'a Stores {
        &self.services().stores
    }

    /// The data under a key of the hash table, at the node that owns it.
    ///
    /// # Panics
    /// When the world has no hash table.
    pub fn item(&self, key: &str) -> Option<Value> {
        self.stores().dht.as_ref().expect("the world has a hash table").value(key)
    }

    /// The documents of a collection that are committed, in the order of their making.
    ///
    /// # Panics
    /// When the world has no document store.
    pub fn documents(&self, collection: &str) -> Vec<Value> {
        let store = self.stores().documents.as_ref().expect("the world has a document store");
        store.all(collection).iter().cloned().map(outside).collect()
    }

    /// The document of that `_id`.
    ///
    /// # Panics
    /// When the world has no document store.
    pub fn document(&self, collection: &str, id: impl Into<Value>) -> Option<Value> {
        let store = self.stores().documents.as_ref().expect("the world has a document store");
        let id = inside(id.into());
        let is_it = |other| crate::stores::documents::same(other, &id);
        store.all(collection).iter().find(|document| document.at("_id").is_some_and(is_it)).cloned().map(outside)
    }

    /// The string under a key of the (first) Redis server.
    ///
    /// # Panics
    /// When the world has no Redis server.
    pub fn redis(&self, key: &str) -> Option<String> {
        self.stores().redis.first().expect("the world has a Redis server").get(key)
    }

    /// The items under a key in all Redis servers, each with the number of its database.
    pub fn redis_items(&self, key: &str) -> Vec<(usize, &'a redis::Item)> {
        looks::key(Text::new(key));
        let items = self.stores().redis.iter().flat_map(|redis| redis.items());
        items.filter(|(_, name, _)| ***name == *key.as_bytes()).map(|(database, _, item)| (database, item)).collect()
    }

    /// The keys of the (first) Redis server that begin so.
    ///
    /// # Panics
    /// When the world has no Redis server.
    pub fn redis_keys(&self, prefix: &str) -> Vec<String> {
        let redis = self.stores().redis.first().expect("the world has a Redis server");
        redis.items().map(|(_, key, _)| key.text().into_owned()).filter(|key| key.starts_with(prefix)).collect()
    }

    /// What the messages of a queue hold that are not acknowledged, the oldest first.
    ///
    /// # Panics
    /// When the world has no queues.
    pub fn messages(&self, queue: &str) -> Vec<Value> {
        let queues = self.stores().messages.as_ref().expect("the world has queues");
        queues.unacknowledged(queue).map(|message| outside(message.body)).collect()
    }

    pub(super) fn services(&self) -> &'a Services {
        self.world.services.get(self.words[1])
    }

    /// The time since the start of the run. It stays zero for models, which have no clock.
    pub fn now(&self) -> Duration {
        Duration::from_millis(self.world.clock(self.words).map_or(0, |clock| clock.now))
    }

    /// The faults still allowed.
    pub fn budget(&self) -> Budget {
        Budget::unpack((self.words[0], self.services().faults))
    }

    /// The clients, by slot.
    pub fn clients(&self) -> impl Iterator<Item = ClientView<'a>> + use<'a> {
        let view = *self;
        (0..self.world.setup.clients.len()).map(move |slot| view.client(slot))
    }

    /// The client at the slot.
    pub fn client(&self, slot: usize) -> ClientView<'a> {
        let (wanted, clients) = (slot + 1, self.world.setup.clients.len());
        assert!(wanted <= clients, "a property asks for client {wanted} of {clients}: add clients");
        let (world, client) = (self.world, self.world.clients.get(self.words[2 + slot]));
        ClientView { world, client, slot, words: self.words }
    }

    /// Whether every program is over and nothing is on the wires but what nobody waits for.
    pub fn everybody_is_done(&self) -> bool {
        self.clients().all(|c| c.is_crashed() || c.client.is_over(&self.world.automaton))
    }
}

impl<'a> ClientView<'a> {
    /// The client's place.
    pub fn slot(&self) -> usize {
        self.slot
    }

    /// The client's name.
    pub fn name(&self) -> &'a str {
        &self.world.setup.clients[self.slot].name
    }

    /// Whether its process is dead.
    pub fn is_crashed(&self) -> bool {
        self.client.node == CRASHED
    }

    /// For how long production code has been running in this process; zero before its start and after its end.
    pub fn running_for(&self) -> Duration {
        let clock = self.world.clock(self.words).filter(|_| !self.is_over());
        let started = clock.filter(|clock| clock.clients[self.slot].phase != Phase::Unstarted);
        Duration::from_millis(started.map_or(0, |clock| clock.now - clock.clients[self.slot].origin))
    }

    /// Whether the client has started. Production code may start late.
    pub fn has_started(&self) -> bool {
        self.world.clock(self.words).is_none_or(|clock| clock.clients[self.slot].phase != Phase::Unstarted)
    }

    /// Whether production code repeats requests forever, without changing anything.
    pub fn is_polling(&self) -> bool {
        self.world.clock(self.words).is_some_and(|clock| clock.is_stalled && clock.clients[self.slot].has_polled)
    }

    /// Whether its program is over and waits for nothing.
    pub fn is_over(&self) -> bool {
        self.client.is_over(&self.world.automaton)
    }

    /// What its program has logged since it was as in `before`, on a machine of its own; `None`: at its start.
    pub fn logged_since(&self, before: Option<&ClientView<'_>>) -> Vec<String> {
        let (was, is) = (before.map(|before| before.client.node), self.client.node);
        match is == CRASHED || was == Some(is) || was == Some(CRASHED) {
            true => Vec::new(),
            false => self.world.automaton.logged(was, is),
        }
    }

    /// The server that the client is attached to, or was last.
    pub fn server(&self) -> u8 {
        self.client.server
    }

    /// The connection, as the library has it.
    pub fn link(&self) -> Link {
        self.client.link
    }

    /// The session that the library has, `None` without one.
    pub fn session(&self) -> Option<OwnerId> {
        let session = self.world.session_of(self.client, self.slot);
        (session != 0).then_some(session)
    }

    /// The node of the automaton; `None` when the process is dead.
    pub fn key(&self) -> Option<&'a NodeKey> {
        looks::details();
        self.stands()
    }

    fn stands(&self) -> Option<&'a NodeKey> {
        self.client.key(&self.world.automaton)
    }

    /// Whether its program may end with an error.
    pub fn may_fail(&self) -> bool {
        self.world.setup.clients[self.slot].may_fail
    }

    /// The value of a mark, in the world's names; `None` when it is not set.
    pub fn mark(&self, name: &str) -> Option<Option<Text>> {
        looks::mark(name);
        let mut value = self.stands()?.mark(name)?;
        self.client.resolve(&self.world.automaton, &mut value);
        self.world.own_names(&mut value, self.slot, false);
        Some(value)
    }

    /// What the program shows under a mark ([`Context::mark_with`](crate::program::Context::mark_with)), as it wrote it.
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
        self.stands().into_iter().flat_map(|key| key.marks.iter().map(|m| m.0))
    }

    /// How the program ended, if it has.
    pub fn outcome(&self) -> Option<&'a Outcome> {
        self.stands()?.outcome.as_ref()
    }

    /// Requests since the last event or change of marks, if the world counts them (at most 15).
    pub fn requests_since_event(&self) -> u8 {
        self.key().map_or(0, |key| key.since)
    }

    /// The client's pending operations, in the world's names.
    #[doc(hidden)]
    pub fn operations(&self) -> impl Iterator<Item = OpView> {
        self.key().into_iter().flat_map(|key| &key.ops).map(|op| {
            let mut op = op.clone();
            self.client.resolve(&self.world.automaton, &mut op);
            self.world.own_names(&mut op, self.slot, false);
            op
        })
    }

    /// What the client waits for, in words.
    pub fn waits_for(&self) -> Vec<String> {
        let ops = self.operations().filter_map(|op| {
            Some(match op {
                OpView::Request(request, _) => format!("the reply to {request}"),
                OpView::Watch(Some(_), path, _) => format!("an event on {}", path.short()),
                OpView::Watch(None, ..) | OpView::Interrupt => return None,
                OpView::Ready(_) => "nothing (an answer is there)".into(),
                // A client that has stalled with a timer only sends heartbeats.
                OpView::Timer(_) if self.world.clock(self.words).is_some_and(|clock| clock.is_stalled) => return None,
                OpView::Timer(_) => "a timer".into(),
                OpView::Work(label) => format!("its own work ({label})"),
                OpView::Choice(_) => "a choice".into(),
                OpView::Call(call, _) => format!("the answer to {call}"),
                OpView::Effect(effect) => format!("the storage to answer its write ({})", effect.token),
            })
        });
        ops.collect()
    }

    /// Whether the client waits for the resource to accept or reject a write.
    #[doc(hidden)]
    pub fn has_pending_write(&self) -> bool {
        looks::details();
        self.key().is_some_and(|key| key.ops.iter().any(|op| matches!(op, OpView::Effect(_))))
    }

    /// The paths that the client watches, in the world's names.
    pub fn watched_paths(&self) -> Vec<Text> {
        looks::details();
        let mut paths: Vec<Text> =
            self.client.watches(&self.world.automaton).into_iter().map(|(_, path)| path).collect();
        paths.iter_mut().for_each(|path| self.world.own_names(path, self.slot, false));
        paths
    }

    /// Frames that are on their way to the client; owners that are the client itself stand as in [`Client`].
    pub fn frames(&self) -> &'a [Frame] {
        looks::details();
        &self.client.incoming
    }

    /// Requests that the server has not taken; owners that are the client itself stand as in [`Client`].
    pub fn requests(&self) -> &'a [Request] {
        looks::details();
        &self.client.out
    }

    /// The open calls of the client to stores, in words, the oldest first.
    pub fn calls(&self) -> Vec<String> {
        looks::details();
        let calls = (0..self.client.flights.len())
            .map(|at| self.world.call_at(self.client, self.slot, at as u8).0.without_options());
        calls.map(|call| call.to_string()).collect()
    }

    /// The calls of the client to stores that are not answered, in the world's names, the oldest first.
    pub fn unanswered(&self) -> impl Iterator<Item = Call> + '_ {
        looks::details();
        let open = |(_, flight): &(usize, &Flight)| !matches!(flight, Flight::Answered(_));
        let calls = self.client.flights.iter().enumerate().filter(open);
        calls.map(|(at, _)| self.world.call_at(self.client, self.slot, at as u8).0.without_options())
    }

    /// The open call of that number, in the world's names, and how far a store has come with it.
    pub fn call(&self, at: usize) -> Option<(Call, Option<Progress>)> {
        looks::details();
        let open = (at < self.client.flights.len()).then(|| self.world.call_at(self.client, self.slot, at as u8));
        open.map(|(call, progress)| (call.without_options(), progress))
    }

    /// How far the calls of the client to stores have come, the oldest first.
    pub fn flights(&self) -> &'a [Flight] {
        looks::details();
        &self.client.flights
    }

    /// Calls of the client that are on their way although nobody waits for them.
    pub fn late_calls(&self) -> &'a [LateCall] {
        looks::details();
        &self.client.late_calls
    }

    /// What is on its way from ZooKeeper to the client, the first to arrive first.
    pub fn incoming(&self) -> Vec<Frame> {
        looks::details();
        let mut frames = self.client.incoming.clone();
        frames.iter_mut().for_each(|frame| self.world.own_names(frame, self.slot, false));
        frames.into_iter().collect()
    }

    /// Requests that the server has not taken, in words.
    pub fn outgoing(&self) -> Vec<String> {
        looks::details();
        let requests = self.client.out.iter().map(|request| {
            let mut request = request.clone();
            self.world.own_names(&mut request, self.slot, false);
            request.to_string()
        });
        requests.collect()
    }
}
