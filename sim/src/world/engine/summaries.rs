//! Summaries of interned values, so that listing the steps of a state need not read the values themselves.
//!
//! The *hot* part of a summary is read in every state. It is small, and is stored apart from the rest.

use smallvec::SmallVec;

use super::super::arrival::Arrival;
use super::super::client::{CRASHED, CallStatus, ClientState};
use super::super::connection::{Frame, Link};
use super::cached_effects::OutcomeKind;
use super::store_steps_and_faults::FlightKind;
use super::{Engine, UNKNOWN, client_key};
use crate::names::{OwnerId, slot_of, who};
use crate::program::{Operation, Outcome, ProgramState, local_operations};
use crate::world::intern::prefetch;
use crate::world::state::{ClientId, Row, ServicesId};
use crate::world::symmetry_and_renumbering::ClientIds;
use crate::world::zookeeper_effects::LATE;
use crate::world::{FAILED, Fault, PANICKED, Step, StepKind};
use crate::zookeeper::{Reply, Request, Response};
use overtake_stores::server::AnyEvent;

/// The facts about a client that every state needs. Those about a connection to ZooKeeper describe the first.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct HotClient {
    /// Sequence numbers that occur, as bits.
    pub seq: u64,
    pub(super) marks: u32,
    pub(super) link: Link,
    /// The index of the library's session, or 0 for none.
    pub(super) session: u8,
    /// The indices of the sessions that the client has or is about to get, on any connection, as bits.
    pub(super) owned: u16,
    /// Whether the client has further connections.
    pub(super) has_further: bool,
    known: bool,
    pub(super) incoming: bool,
    pub(super) outgoing: bool,
    /// Whether the oldest request opens a session.
    pub(super) opens: bool,
    /// Whether the client has crashed, or has finished and has nothing pending.
    pub(super) over: bool,
    /// Whether all tasks have finished. Calls that they have dropped may still be pending.
    pub(super) done: bool,
    pub(super) crashed: bool,
    /// Whether the client has crashed, or is hosted code that has exited. Its sessions then expire eventually.
    pub(super) gone: bool,
    /// Whether timers, work, choices, writes to the resource or interrupts are pending.
    pub(super) acts: bool,
    /// Whether calls to stores are in flight.
    pub(super) calls: bool,
    /// Whether there is exactly one pending call, and its reply is in flight.
    pub(super) one_answer: bool,
    /// The ring of the hash table that the client knows.
    pub(super) ring: u16,
    /// Whether its tasks have been woken, but not polled yet.
    pub(super) unpolled: bool,
}

impl HotClient {
    /// Whether the session of that index is the client's, or about to be.
    #[inline]
    pub(super) fn has(&self, index: u16) -> bool {
        self.owned >> index & 1 == 1
    }

    /// Returns a copy that describes the connection with the index `at` instead of the first, and only its sessions.
    pub(super) fn on(self, client: &ClientState, key: Option<&ProgramState>, at: u8) -> Self {
        let connection = client.connection(at);
        let opens = connection.out.first() == Some(&Request::OpenSession);
        let opened = |frame: &Frame| match frame {
            Frame::Reply(Reply { result: Ok(Response::Opened(session)), .. }) => Some((session % 16) as u8),
            _ => None,
        };
        let waits_for_the_leader = || {
            let asked = key.and_then(|key| key.first_request(at)).is_some_and(|it| *it.1 == Request::OpenSession);
            asked && !opens && connection.link == Link::Up && connection.session == 0 && connection.incoming.is_empty()
        };
        // A reply that is in flight arrives even if the connection is closed after it.
        let opening = connection.incoming.iter().find_map(opened);
        let opening = opening.or_else(|| waits_for_the_leader().then_some(connection.latest));
        let session = connection.session_index();
        Self {
            link: connection.link,
            session,
            owned: u16::from(session != 0) << session | opening.map_or(0, |index| 1 << index),
            incoming: !connection.incoming.is_empty(),
            outgoing: !connection.out.is_empty(),
            opens,
            ..self
        }
    }
}

/// The facts about a client that only some states need.
#[derive(Clone, Debug)]
pub(in crate::world) struct ClientInfo {
    pub zxid: u64,
    /// The other clients that it refers to, and a hash of its references to each, for symmetry reduction.
    pub foreign: u16,
    pub mentions: SmallVec<[u64; 3]>,
    pub sort_key: u64,
    /// The client after the delivery of its oldest frame, and whether that is silent. Computed on demand.
    pub(super) deliver: u32,
    pub(super) deliver_silent: bool,
    /// Whether only a delivery or an interrupt can make the program advance.
    pub(super) only_deliveries: bool,
    pub(super) interrupts: bool,
    /// Its local operations: the position of each, and its number of choices or [`WORK`].
    pub(super) local: SmallVec<[(u8, u8); 2]>,
    /// The steps of its writes to the resource, with slot 0 as a placeholder.
    pub(super) effects: SmallVec<[Step; 2]>,
    /// The progress of each pending call to a store.
    pub(super) flights: SmallVec<[FlightKind; 2]>,
    /// The number of calls that the client no longer waits for.
    pub(super) late_calls: u8,
    /// The inputs for which deferring the poll makes a difference, each with the resulting client. Computed on demand.
    pub(super) unpolled: Option<SmallVec<[(Arrival, u32); 1]>>,
}

/// The facts about the servers that every state needs.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct HotService {
    /// Sequence numbers that occur, as bits.
    pub seq: u64,
    /// Four bits per slot: the index of its newest session if that is alive, and 0 otherwise.
    pub(super) alive: u64,
    known: bool,
    /// Whether a session is closing, or a client has several.
    pub(super) mixed: bool,
    pub(super) containers: u8,
    /// The followers with messages in flight to the leader, as bits.
    pub(super) forwarded: u8,
    /// Whether there are writes whose connection is gone.
    pub(super) adrift: bool,
    /// Followers that have commits to apply, as bits.
    pub(super) behind: u8,
    /// Whether a client can observe the order in which an ending session's nodes are deleted.
    pub(super) orders: bool,
    /// Whether a store has an internal event that the budget allows.
    pub(super) has_store_events: bool,
    /// The newest ring of the hash table.
    pub(super) ring: u16,
    /// The total number of nodes on all ZooKeeper servers.
    pub(super) nodes: u16,
}

/// The step in which a session ends at a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// The leader ends this session.
    Session(OwnerId),
    /// The leader accepts this follower's oldest request.
    Accepted(u8),
    /// This follower applies its oldest commit.
    Committed(u8),
}

/// The facts about the servers that only some states need.
#[derive(Clone, Debug)]
pub(in crate::world) struct ServiceInfo {
    pub zxid: u64,
    /// The leader's sessions that are alive or closing.
    pub(super) sessions: SmallVec<[KnownSession; 8]>,
    /// The ends of sessions whose order of deletions is observable, each with its number of orders.
    pub(super) orders: SmallVec<[(End, u8); 1]>,
    /// For each slot, a hash of the servers from that client's perspective, for symmetry reduction.
    pub views: SmallVec<[u64; 8]>,
    /// The internal events of the stores that the budget allows.
    pub(super) store_events: SmallVec<[StoreEvent; 2]>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct KnownSession {
    pub id: OwnerId,
    pub is_closing: bool,
}

/// A step that a store can take without a call, such as an expiry or a failover.
#[derive(Clone, Copy, Debug)]
pub(super) struct StoreEvent {
    /// Its index among the events of all stores.
    pub index: u16,
    pub is_fault: bool,
}

/// In place of a number of choices: the operation is a `work()`.
pub(super) const WORK: u8 = 0;

const COLD_CLIENT: HotClient = HotClient {
    seq: 0,
    marks: 0,
    link: Link::Off,
    session: 0,
    owned: 0,
    has_further: false,
    known: false,
    incoming: false,
    outgoing: false,
    opens: false,
    over: false,
    done: false,
    crashed: false,
    gone: false,
    acts: false,
    calls: false,
    one_answer: false,
    ring: 0,
    unpolled: false,
};

const COLD_SERVICE: HotService = HotService {
    seq: 0,
    alive: 0,
    known: false,
    mixed: false,
    containers: 0,
    forwarded: 0,
    adrift: false,
    behind: 0,
    orders: false,
    has_store_events: false,
    ring: 0,
    nodes: 0,
};

impl Engine<'_> {
    #[inline]
    pub(in crate::world) fn hot_client(&mut self, client_id: ClientId) -> HotClient {
        // A value returned by the cold path would make the hot one copy through the stack as well.
        if !self.hot_clients.get(client_id as usize).is_some_and(|hot| hot.known) {
            self.summarise_client(client_id);
        }
        self.hot_clients[client_id as usize]
    }

    #[inline]
    pub(in crate::world) fn client(&mut self, client_id: ClientId) -> &mut ClientInfo {
        self.hot_client(client_id);
        self.clients[client_id as usize].as_mut().expect("it was just summarised")
    }

    #[cold]
    fn summarise_client(&mut self, client_id: ClientId) {
        let world = self.world;
        let client = world.clients.get(client_id);
        let ClientIds { masks, foreign, sort_key } = self.client_ids(client);
        let key = client.key(&world.automaton);
        let (mut local, mut effects) = (SmallVec::new(), SmallVec::new());
        let write = |pos: u8| Step::new(StepKind::Write, 0, pos.into());
        let (mut interrupts, mut waits) = (false, false);
        for (pos, op) in key.iter().flat_map(|key| local_operations(key)) {
            match op {
                Operation::Interrupt => {
                    interrupts = true;
                    continue;
                }
                Operation::Choice(n) => local.push((pos, *n)),
                Operation::Effect(_) if client.receipt(&world.automaton, pos).is_some() => {
                    effects.push(Step::new(StepKind::Receipt, 0, pos.into()));
                }
                Operation::Effect(_) => effects.extend([write(pos), write(pos).in_way(1)]),
                Operation::Work(_) => local.push((pos, WORK)),
                _ => local.push((pos, 1)),
            }
            waits = true;
        }
        effects.extend((0..client.late.len()).map(|at| write(LATE + at as u8)));
        let marked = |name: &&str| {
            key.is_some_and(|key| match &key.outcome {
                Some(Outcome::Panicked(_)) if **name == *PANICKED => true,
                Some(Outcome::Failed(_)) if **name == *FAILED => true,
                _ => key.mark(name).is_some(),
            })
        };
        let bits = self.mark_names.iter().enumerate();
        let flights: SmallVec<[FlightKind; 2]> = (0..client.flights.len())
            .map(|at| match client.flights[at] {
                CallStatus::Answered(_) => FlightKind::Answered,
                CallStatus::Sent | CallStatus::Going(_) => {
                    FlightKind::Open { outlives: client.open_call(&world.automaton, at).1.outlives_its_caller() }
                }
            })
            .collect();
        let late_calls = client.late_calls.len() as u8;
        let hot = HotClient {
            has_further: !client.further.is_empty(),
            seq: masks.seq,
            marks: bits.filter(|(_, n)| marked(n)).map(|(i, _)| 1 << i).sum(),
            known: true,
            over: client.has_ended(&world.automaton),
            done: key.is_some_and(|key| key.ended),
            crashed: client.node == CRASHED,
            gone: key.is_none_or(|key| key.ended && world.automaton.profile(key.program).wire_protocols),
            acts: waits || interrupts || !client.late.is_empty(),
            calls: !flights.is_empty() || late_calls > 0,
            one_answer: flights.len() == 1 && flights[0] == FlightKind::Answered,
            ring: key.map_or(0, |key| key.ring),
            unpolled: key.is_some_and(|key| key.unpolled.0),
            ..COLD_CLIENT
        };
        let owned = client.connections().fold(0, |owned, (at, _)| owned | hot.on(client, key, at).owned);
        let hot = HotClient { owned, ..hot.on(client, key, 0) };
        let info = ClientInfo {
            zxid: masks.zxid,
            foreign,
            mentions: self.mentions(client, foreign),
            sort_key,
            deliver: UNKNOWN,
            deliver_silent: false,
            only_deliveries: !waits && client.late.is_empty(),
            interrupts,
            local,
            effects,
            flights,
            late_calls,
            unpolled: None,
        };
        if self.clients.len() <= client_id as usize {
            self.clients.resize(client_id as usize + 1, None);
            self.hot_clients.resize(client_id as usize + 1, COLD_CLIENT);
        }
        self.clients[client_id as usize] = Some(info);
        self.hot_clients[client_id as usize] = hot;
    }

    #[inline]
    pub(in crate::world) fn hot_service(&mut self, services_id: ServicesId) -> HotService {
        if !self.hot_services.get(services_id as usize).is_some_and(|hot| hot.known) {
            self.summarise_service(services_id);
        }
        self.hot_services[services_id as usize]
    }

    #[inline]
    pub(in crate::world) fn service(&mut self, services_id: ServicesId) -> &ServiceInfo {
        self.hot_service(services_id);
        self.services[services_id as usize].as_ref().expect("it was just summarised")
    }

    #[cold]
    fn summarise_service(&mut self, services_id: ServicesId) {
        let services = self.world.services.get(services_id);
        let service = services.zookeeper();
        let known = |id| KnownSession { id, is_closing: service.is_closing(id) };
        let sessions: SmallVec<[KnownSession; 8]> = service.sessions().map(known).collect();
        let masks = self.service_masks(services);
        let (mut alive, mut slots, mut mixed) = (0u64, 0u16, false);
        for &KnownSession { id: session, is_closing } in &sessions {
            let slot = slot_of(session);
            mixed |= is_closing || slots >> slot & 1 == 1;
            slots |= 1 << slot;
            // The sessions are sorted, so the newest of a slot is the last.
            alive &= !(15 << (4 * slot));
            if !is_closing {
                alive |= u64::from(session % 16) << (4 * slot);
            }
        }
        let followers = services.ensemble.followers.iter().enumerate();
        let (mut forwarded, mut behind) = (0, 0);
        for (at, follower) in followers {
            forwarded |= u8::from(!follower.forwarded.is_empty()) << at;
            behind |= u8::from(!follower.behind.is_empty()) << at;
        }
        let allowed = |(index, event): (usize, AnyEvent)| {
            let is_allowed = event.fault().is_none_or(|fault| fault.left(services.faults) > 0);
            is_allowed.then_some(StoreEvent { index: index as u16, is_fault: event.fault().is_some() })
        };
        let store_events: SmallVec<[StoreEvent; 2]> =
            services.stores.events().into_iter().enumerate().filter_map(allowed).collect();
        let followers = 1..=services.ensemble.followers.len() as u8;
        let at_followers = followers.flat_map(|server| {
            let orders = |accepts| services.ensemble.orders_of_end(server, accepts);
            [(End::Accepted(server), orders(true)), (End::Committed(server), orders(false))]
        });
        let at_leader = sessions.iter().map(|s| (End::Session(s.id), service.orders_of_end(s.id)));
        let orders: SmallVec<[(End, u8); 1]> = at_leader.chain(at_followers).filter(|end| end.1 > 1).collect();
        let followers = services.ensemble.followers.iter().map(|follower| &follower.zookeeper);
        let nodes: usize = followers.chain([service]).map(|server| server.nodes().count()).sum();
        let hot = HotService {
            seq: masks.seq,
            orders: !orders.is_empty(),
            alive,
            known: true,
            mixed,
            containers: service.sweepable().len() as u8,
            forwarded,
            adrift: !services.ensemble.adrift.is_empty(),
            behind,
            has_store_events: !store_events.is_empty(),
            ring: services.stores.iter().map(|server| server.ring_version()).max().unwrap_or(0),
            nodes: nodes as u16,
        };
        let info =
            ServiceInfo { zxid: masks.zxid, sessions, orders, views: self.service_views(services), store_events };
        if self.services.len() <= services_id as usize {
            self.services.resize(services_id as usize + 1, None);
            self.hot_services.resize(services_id as usize + 1, COLD_SERVICE);
        }
        self.services[services_id as usize] = Some(info);
        self.hot_services[services_id as usize] = hot;
    }

    /// Prefetches the table entries that are needed to expand these states.
    pub fn prepare(&mut self, rows: &[u32], width: usize) {
        for row in rows.chunks_exact(width) {
            if let Some(hot) = self.hot_services.get(row.services() as usize) {
                prefetch(hot);
            }
            self.outcomes[OutcomeKind::Serve as usize].prefetch_group(row.services());
            self.outcomes[OutcomeKind::End as usize].prefetch_group(row.services());
        }
        // A prefetch costs less than the mispredicted branch that would avoid it.
        for row in rows.chunks_exact(width) {
            let requests =
                row.clients(self.client_count).iter().enumerate().map(|(slot, &client_id)| client_key(client_id, slot));
            self.outcomes[OutcomeKind::Serve as usize].prefetch(row.services(), requests);
            if row.may_inject(Fault::Expiry) {
                let first_sessions = (0..self.client_count).map(|slot| who(slot, 1).into());
                self.outcomes[OutcomeKind::End as usize].prefetch(row.services(), first_sessions);
            }
        }
    }
}
