//! Memoises the effects of the steps of clients and of ZooKeeper on interned values, and routes ZooKeeper's messages to
//! the clients. `../zookeeper_effects.rs` and `../client.rs` compute the new values.

use overtake_recipes::SessionState;
use smallvec::SmallVec;

use super::super::ServerState;
use super::super::client::ClientState;
use super::super::connection::{Frame, Link};
use super::super::intern::{Interner, Shared};
use super::super::symmetry_and_renumbering::{Masks, highest_is_dense, is_dense};
use super::super::zookeeper_effects::Served;
use super::store_steps_and_faults::Called;
use super::{Engine, UNKNOWN, client_key};
use crate::names::{GONE, Id, OwnerId, PER_CLIENT, VisitIds, slot_of, who};
use crate::program::{Observation, Operation};
use crate::world::state::{ClientId, Row, ServicesId, State};
use crate::world::step::{Step, StepKind};
use crate::world::zookeeper_effects::LATE;
use crate::zookeeper::ensemble::{LEADER, Sent};
use crate::zookeeper::{Effects, Reply};

/// The result of a step of ZooKeeper. Its ids are valid in every engine of the world.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Outcome {
    pub service: u32,
    pub client: u32,
    /// The id of its [`SideEffects`], or [`NO_SIDE_EFFECTS`].
    side_effects: u32,
}

const NO_SIDE_EFFECTS: u32 = u32::MAX;

/// What a step does to the other clients.
#[derive(Debug, PartialEq, Eq, Hash)]
struct SideEffects {
    messages: SmallVec<[Message; 4]>,
    /// The id of the renaming that the clients need because nodes were deleted. The service is already renamed.
    renaming: Option<u32>,
}

/// What the engines of a world share.
#[derive(Debug, Default)]
pub(in crate::world) struct Outcomes {
    /// Filled only by a search on several threads.
    known: Shared<Outcome>,
    /// Filled only under a clock, where a check has many searches.
    pub(super) calls: Shared<Called>,
    side_effects: Interner<SideEffects>,
    renamings: Interner<Masks>,
}

/// The kinds of steps whose outcomes are memoised.
#[derive(Clone, Copy)]
pub(super) enum OutcomeKind {
    Serve,
    Reconnect,
    End,
    Accept,
    Commit,
}

impl OutcomeKind {
    pub const COUNT: usize = Self::Commit as usize + 1;
}

/// In place of a frame: the server closes the connection.
pub(super) const CLOSED: u32 = u32::MAX;

/// A message from ZooKeeper to a session's client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Message {
    slot: u8,
    /// The index of the session among those of its client.
    session: u8,
    /// Whether the frame is a reply or follows one, as opposed to a watch event.
    is_reply: bool,
    /// The id of the interned frame, or [`CLOSED`].
    frame: u32,
}

/// The result of delivering a frame or a reply to a client.
#[derive(Clone, Copy)]
pub(super) struct Delivered {
    pub client: ClientId,
    /// Whether the delivery is invisible to properties.
    pub is_silent: bool,
}

/// A change of a client that does not depend on the servers.
#[derive(Clone, Copy)]
pub(super) enum ClientChange {
    Cut,
    Crash,
    Restart,
    Closed,
    Notice,
    ForgetNames,
    GiveUp,
}

impl Engine<'_> {
    /// Delivers the oldest frame of the client's first connection.
    #[inline]
    pub(super) fn delivered(&mut self, client_id: ClientId) -> Delivered {
        let info = self.client(client_id);
        if info.deliver != UNKNOWN {
            return Delivered { client: info.deliver, is_silent: info.deliver_silent };
        }
        self.stats.computed += 1;
        let mut client = self.world.clients.get(client_id).clone();
        let moved = client.deliver(&self.world.automaton, 0, self.world.setup.quirks);
        let to = self.world.clients.intern(client);
        let info = self.client(client_id);
        (info.deliver, info.deliver_silent) = (to, moved.silent);
        Delivered { client: to, is_silent: moved.silent }
    }

    /// Applies a step in which the resource accepts or rejects a write, or its reply reaches the client. The usual
    /// variant of a write does both.
    pub(super) fn take_write_step(&mut self, next: &mut State, step: Step) {
        let (world, slot, pos) = (self.world, usize::from(step.slot), step.arg as u8);
        let mut client = world.clients.get(next.client(slot)).clone();
        if step.kind == StepKind::Write {
            let (services, taken) = world.write(world.services.get(next.services()), &client, slot, pos);
            next.set_services(world.services.intern(services));
            match pos.checked_sub(LATE) {
                // The writer has crashed, so there is no reply.
                Some(at) => drop(client.late.remove(at.into())),
                None => client.send_receipt(&world.automaton, pos, taken),
            }
        }
        if pos < LATE && step.way() == 0 {
            let obs = client.take_receipt(&world.automaton, pos);
            client.observe(&world.automaton, obs);
        }
        next.set_client(slot, world.clients.intern(client));
    }

    /// The client after the timer, work, choice or interrupt that a step's argument selects.
    pub(super) fn local_step(&mut self, client_id: ClientId, arg: u16) -> u32 {
        let key = u64::from(client_id) << 16 | u64::from(arg);
        if let Some(to) = self.local_steps.get(key) {
            return to;
        }
        self.stats.computed += 1;
        let mut client = self.world.clients.get(client_id).clone();
        let (pos, value) = ((arg & 0xFF) as u8, (arg >> 8) as u8);
        let node = self.world.automaton.state(client.node);
        let obs = match node.ops[pos as usize] {
            Operation::Choice(_) => Observation::Choice(pos, value),
            _ => Observation::Fire(pos),
        };
        client.observe(&self.world.automaton, obs);
        let to = self.world.clients.intern(client);
        self.local_steps.insert(key, to);
        to
    }

    /// Applies the change to the client in this slot, or to its connection with the index `at`.
    pub(super) fn changed_client(&mut self, kind: ClientChange, client_id: ClientId, (slot, at): (usize, u8)) -> u32 {
        let place = if matches!(kind, ClientChange::Restart | ClientChange::Crash) { slot as u64 } else { at.into() };
        let key = u64::from(client_id) << 16 | (kind as u64) << 8 | place;
        if let Some(to) = self.changed_clients.get(key) {
            return to;
        }
        self.stats.computed += 1;
        let world = self.world;
        let mut client = world.clients.get(client_id).clone();
        match kind {
            ClientChange::Cut => client.connection_mut(at).cut(),
            ClientChange::Closed => client.connection_mut(at).closed_by_server(),
            ClientChange::Crash => client.dies(&world.automaton, world.setup.clients[slot].server),
            ClientChange::Restart => {
                let program = world.setup.clients[slot].program;
                let lives = client.lives + u8::from(self.has_stores);
                let restarted = ClientState::start(&world.automaton, program, slot, client.sessions + 1, lives, LEADER);
                client = restarted.after(&client);
            }
            ClientChange::Notice => {
                client.connection_mut(at).incoming.clear();
                client.receive_session(&world.automaton, at, SessionState::Expired);
            }
            ClientChange::GiveUp => client.connection_mut(at).loses_session(),
            ClientChange::ForgetNames => client.names(&mut |name| {
                if let Id::Sequence(v) = name {
                    *v = GONE;
                }
            }),
        }
        let to = world.clients.intern(client);
        self.changed_clients.insert(key, to);
        to
    }

    /// Tells the servers that one of the client's connections is gone, which removes its watches.
    pub(super) fn disconnect(&mut self, next: &mut State, client_id: ClientId, (slot, at): (usize, u8)) {
        let client = self.world.clients.get(client_id);
        let session = self.world.session_of(client.connection(at), slot);
        if self.world.setup.followers > 0 {
            self.update_services(next, |services| match client.further.is_empty() {
                true => services.ensemble.disconnect_slot(slot),
                false => services.ensemble.disconnect(who(slot, client.connection(at).latest.into())),
            });
        } else if session != 0 {
            // A standalone server may still apply the writes that were in flight.
            let adrift = self.world.adrift(client, slot, at);
            self.update_services(next, |services| {
                services.ensemble.leader.disconnect(session);
                services.ensemble.adrift.extend(adrift.into_iter().map(|request| (session, request)));
            });
        }
    }

    /// Updates the servers without a cache, for steps that are too rare to need one.
    pub(super) fn update_services(&mut self, next: &mut State, change: impl FnOnce(&mut ServerState)) {
        let mut services = self.world.services.get(next.services()).clone();
        change(&mut services);
        next.set_services(self.world.services.intern(services));
    }

    /// The service after the session is marked as closing.
    pub(super) fn closing(&mut self, services_id: ServicesId, session: OwnerId) -> u32 {
        let key = u64::from(services_id) << 32 | u64::from(session);
        if let Some(services_id) = self.closing_sessions.get(key) {
            return services_id;
        }
        let mut services = self.world.services.get(services_id).clone();
        services.ensemble.leader.begin_expiry(session);
        let services_id = self.world.services.intern(services);
        self.closing_sessions.insert(key, services_id);
        services_id
    }

    /// Applies the end of a session, and closes the connection that uses it.
    pub(super) fn end_session(&mut self, services_id: ServicesId, step: Step, next: &mut State) -> u8 {
        let session = step.usual_way().arg;
        let outcome = self.memoised(OutcomeKind::End, services_id, step.arg.into(), |engine| {
            let mut services = engine.world.services.get(services_id).clone();
            let mut effects = Effects::default();
            services.ensemble.set_order_of_ends(step.way());
            services.ensemble.end_session(session, &mut effects.sent);
            services.ensemble.set_order_of_ends(0);
            if engine.world.setup.calls_are_steps {
                // With atomic calls, the client learns of the expiry in a `Notice` step.
                effects.sent.retain(|s| !matches!(s, Sent::Closed(_)));
            }
            engine.intern_outcome(services_id, Served { services, client: None, effects })
        });
        self.apply_outcome(outcome, next)
    }

    pub(super) fn sweep(&mut self, services_id: ServicesId, at: u8, next: &mut State) -> u8 {
        let mut services = self.world.services.get(services_id).clone();
        let mut effects = Effects::default();
        services.ensemble.sweep_container(at as usize, &mut effects);
        let outcome = self.intern_outcome(services_id, Served { services, client: None, effects });
        self.apply_outcome(outcome, next)
    }

    #[inline]
    pub(super) fn served(&mut self, services_id: ServicesId, client_id: ClientId, step: Step) -> Outcome {
        if step.arg > 0 {
            return self.served_in_another_way(services_id, client_id, step);
        }
        let (world, slot) = (self.world, usize::from(step.slot));
        self.memoised(OutcomeKind::Serve, services_id, client_key(client_id, slot), |engine| {
            let served = world.serve(world.services.get(services_id), world.clients.get(client_id), slot, 0);
            engine.intern_outcome(services_id, served)
        })
    }

    /// Serves a request in an unusual variant, or on a further connection. Neither is memoised.
    #[inline(never)]
    fn served_in_another_way(&mut self, services_id: ServicesId, client_id: ClientId, step: Step) -> Outcome {
        let (at, way) = (step.connection(), step.way());
        let mut services = self.world.services.get(services_id).clone();
        services.ensemble.set_order_of_ends(way);
        let mut served = self.world.serve(&services, self.world.clients.get(client_id), step.slot.into(), at);
        served.services.ensemble.set_order_of_ends(0);
        let last = served.client.as_mut().and_then(|client| client.connection_mut(at).incoming.last_mut());
        if let Some(Frame::Reply(Reply { result: Ok(response), .. })) = last {
            response.reorder_children(way);
        }
        self.intern_outcome(services_id, served)
    }

    pub(super) fn reconnected(&mut self, services_id: ServicesId, client_id: ClientId, step: Step) -> Outcome {
        let (world, slot) = (self.world, usize::from(step.slot));
        if step.arg > 0 {
            let (at, server) = (step.connection(), step.arg as u8);
            let mut client = world.clients.get(client_id).clone();
            if step.way() > 0 {
                client.receive_session(&world.automaton, at, SessionState::Disconnected);
            }
            let services = world.services.get(services_id);
            let served = match client.connection(at).link {
                Link::Down => world.reconnect(services, &client, slot, at, server),
                // After the failed first attempt, the program has asked for a new session instead.
                _ => Served { services: services.clone(), client: Some(client), effects: Effects::default() },
            };
            return self.intern_outcome(services_id, served);
        }
        self.memoised(OutcomeKind::Reconnect, services_id, client_key(client_id, slot), |engine| {
            let served =
                world.reconnect(world.services.get(services_id), world.clients.get(client_id), slot, 0, LEADER);
            engine.intern_outcome(services_id, served)
        })
    }

    /// Looks up the outcome of a step, which the key identifies among those of its kind at the service.
    #[inline]
    fn memoised(
        &mut self,
        kind: OutcomeKind,
        services_id: ServicesId,
        key: u32,
        compute: impl FnOnce(&mut Self) -> Outcome,
    ) -> Outcome {
        match self.outcomes[kind as usize].get(services_id, key) {
            Some(outcome) => outcome,
            None => self.memoise(kind, services_id, key, compute),
        }
    }

    /// Takes the outcome from the world's cache if engines share one, and computes it otherwise.
    #[inline(never)]
    fn memoise(
        &mut self,
        kind: OutcomeKind,
        services_id: ServicesId,
        key: u32,
        compute: impl FnOnce(&mut Self) -> Outcome,
    ) -> Outcome {
        let outcome = if self.shares_outcomes {
            let known = &self.world.outcomes.known;
            let key = ((kind as u8) << 1 | u8::from(self.names_follow_service), services_id, key);
            known.get(key).unwrap_or_else(|| {
                let outcome = compute(self);
                known.insert(key, outcome);
                outcome
            })
        } else {
            compute(self)
        };
        self.outcomes[kind as usize].insert(services_id, key, outcome);
        outcome
    }

    /// Applies a step in which the leader accepts a forwarded request or a write whose connection has closed, or in
    /// which a follower applies a commit.
    pub(super) fn take_replication_step(&mut self, services_id: ServicesId, step: Step, next: &mut State) -> u8 {
        let (server, accepts) = (step.slot, step.kind == StepKind::Accept);
        let key = u32::from(step.arg) << 8 | u32::from(server);
        let kind = if accepts { OutcomeKind::Accept } else { OutcomeKind::Commit };
        let outcome = self.memoised(kind, services_id, key, |engine| {
            let before = engine.world.services.get(services_id);
            let (mut services, mut effects) = (before.clone(), Effects::default());
            services.ensemble.set_order_of_ends(step.way());
            if accepts && server == LEADER {
                let (session, request, reply) =
                    services.ensemble.accept_adrift_write(usize::from(step.arg), &mut effects);
                services.note_decision(engine.world, before, session, &request, &reply);
            } else if accepts {
                let decided = services.ensemble.accept_forwarded(server, &mut effects, engine.world.setup.quirks);
                if let Some((session, request, reply)) = decided {
                    services.note_decision(engine.world, before, session, &request, &reply);
                }
            } else {
                services.ensemble.commit(server, &mut effects.sent);
            }
            services.ensemble.set_order_of_ends(0);
            engine.intern_outcome(services_id, Served { services, client: None, effects })
        });
        self.apply_outcome(outcome, next)
    }

    /// Interns the values that a step has produced from the service `before`.
    fn intern_outcome(&mut self, before: u32, served: Served) -> Outcome {
        let Served { mut services, client, effects } = served;
        self.has_deleted_counter |= effects.has_deleted_counter;
        self.stats.computed += 1;
        let world = self.world;
        let messages = self.messages(&effects.sent);
        // Most requests only read, and comparing is cheaper than renumbering and interning.
        let is_unchanged = services == *world.services.get(before);
        let may_rename = self.names_follow_service && !(is_unchanged && is_dense(self.hot_service(before).seq));
        let renaming = if may_rename { self.close_gaps(before, &mut services) } else { None };
        let side_effects = if messages.is_empty() && renaming.is_none() {
            NO_SIDE_EFFECTS
        } else {
            let renaming = renaming.map(|keep| world.outcomes.renamings.intern(keep));
            world.outcomes.side_effects.intern(SideEffects { messages, renaming })
        };
        Outcome {
            service: if is_unchanged && renaming.is_none() { before } else { world.services.intern_compact(services) },
            client: client.map_or(UNKNOWN, |c| world.clients.intern(c)),
            side_effects,
        }
    }

    /// Interns the frames that the servers have sent.
    fn messages(&self, sent: &[Sent]) -> SmallVec<[Message; 4]> {
        let mut messages = SmallVec::new();
        for sent in sent {
            let owner = match sent {
                Sent::Event(event) => event.session,
                Sent::Reply(session, _) | Sent::Closed(session) => *session,
            };
            let (slot, session) = (slot_of(owner) as u8, (owner % PER_CLIENT) as u8);
            let message = |frame| Message { slot, session, is_reply: matches!(sent, Sent::Reply(..)), frame };
            if let Sent::Closed(_) = sent {
                messages.push(message(CLOSED));
            }
            messages.extend(self.world.frames(sent).into_iter().map(|frame| message(self.world.frames.intern(frame))));
        }
        messages
    }

    /// Writes an outcome's service into the state, and puts its messages in flight to their clients. Returns the number
    /// of watch events if the step deleted nodes, which is the size of the herd that a release wakes.
    #[inline]
    pub(super) fn apply_outcome(&mut self, outcome: Outcome, next: &mut State) -> u8 {
        let before = next.services();
        next.set_services(outcome.service);
        if outcome.side_effects == NO_SIDE_EFFECTS {
            return 0;
        }
        let SideEffects { messages, renaming } = self.world.outcomes.side_effects.get(outcome.side_effects);
        let mut watch_events = 0;
        for &Message { slot, session, is_reply, frame } in messages {
            let slot = usize::from(slot);
            let hot = self.hot_client(next.client(slot));
            watch_events += usize::from(!is_reply && frame != CLOSED);
            // The summary only describes the first connection, so the session's own must be looked up.
            if hot.has_further {
                next.set_client(slot, self.sent_to_session(next.client(slot), slot, session, frame));
            } else if frame == CLOSED {
                if hot.link == Link::Up && hot.has(session.into()) {
                    next.set_client(slot, self.changed_client(ClientChange::Closed, next.client(slot), (slot, 0)));
                }
            } else if hot.link == Link::Up && (is_reply || hot.session == session) {
                // A watch event is dropped if the client has moved on to another session. The server only sends a reply
                // on a connection that is still open.
                next.set_client(slot, self.pushed(next.client(slot), frame));
            }
        }
        if let Some(renaming) = *renaming {
            self.rename_clients(renaming as usize, next);
        }
        let releases = watch_events > 0 && self.hot_service(outcome.service).nodes < self.hot_service(before).nodes;
        if releases { watch_events as u8 } else { 0 }
    }

    /// Renumbers the clients after nodes were deleted: the numbers of those nodes become one constant, and the others
    /// close the gaps.
    fn rename_clients(&mut self, at: usize, next: &mut State) {
        if self.renamed_clients.len() <= at {
            self.renamed_clients.resize(at + 1, Vec::new());
        }
        for word in next.clients_mut(self.client_count) {
            *word = match self.renamed_clients[at].get(*word as usize) {
                Some(&to) if to != UNKNOWN => to,
                _ => self.learn_renaming(at, *word),
            };
        }
    }

    #[cold]
    fn learn_renaming(&mut self, at: usize, client_id: ClientId) -> u32 {
        let keep = *self.world.outcomes.renamings.get(at as u32);
        let stays = highest_is_dense(self.hot_client(client_id).seq, keep.seq);
        let to = if stays { client_id } else { self.rename_client(client_id, keep) };
        let renamed = &mut self.renamed_clients[at];
        renamed.resize(renamed.len().max(client_id as usize + 1), UNKNOWN);
        renamed[client_id as usize] = to;
        to
    }

    /// The client with this frame in flight on its first connection.
    #[inline]
    fn pushed(&mut self, client_id: ClientId, frame: u32) -> u32 {
        let key = u64::from(client_id) << 32 | u64::from(frame);
        if let Some(to) = self.pushed_frames.get(key) {
            return to;
        }
        let mut client = self.world.clients.get(client_id).clone();
        client.first.incoming.push(self.world.frames.get(frame).clone());
        let to = self.world.clients.intern(client);
        self.pushed_frames.insert(key, to);
        to
    }
}
