//! The naive explorer: every order of events, each client run anew from its start whenever it is told something.
//!
//! Two states are one only if every client was told the same and the servers are equal. Nothing is renamed, merged, looked
//! up or left out.

use std::rc::Rc;

use overtake_recipes::{SessionState, StoreError};
use overtake_sim::names::{slot_of, who};
use overtake_sim::stores::{Call, Served, Stores};
use overtake_sim::world::{Budget, Fault};
use overtake_sim::zookeeper::{Notification, Request, Response, ZooKeeper};
use rustc_hash::FxHashSet;

use super::client::{Body, Told, run};
use super::state::{Client, Flight, Frame, Link, Open, State, Step};

/// What is explored.
pub struct World {
    pub zookeeper: ZooKeeper,
    pub stores: Stores,
    /// The program of each client.
    pub clients: Vec<Box<Body>>,
    /// Whether programs find a session open.
    pub connected: bool,
    pub budget: Budget,
}

impl World {
    fn start(&self) -> State {
        let mut state = State {
            zookeeper: self.zookeeper.clone(),
            stores: self.stores.clone(),
            budget: self.budget,
            clients: Vec::new(),
            adrift: Vec::new(),
        };
        for slot in 0..self.clients.len() {
            state.clients.push(Rc::new(self.client(0, usize::from(self.connected))));
            if self.connected {
                state.zookeeper.open_session(who(slot, 1));
            }
            self.tell(&mut state, slot, None);
        }
        state
    }

    /// A process that has not begun yet, with a session open or with none (0).
    fn client(&self, life: usize, session: usize) -> Client {
        Client {
            rest: None,
            told: Vec::new(),
            life,
            born: session,
            link: if session == 0 { Link::Off } else { Link::Up },
            session,
            sessions: session,
            zxid: 0,
            out: Vec::new(),
            incoming: Vec::new(),
            calls: Vec::new(),
        }
    }

    /// The client at the slot learns something: it is run from its start, and sends what it sends then.
    fn tell(&self, state: &mut State, slot: usize, told: Option<Told>) {
        let client = Rc::make_mut(&mut state.clients[slot]);
        client.told.extend(told);
        let session = if client.born == 0 { 0 } else { who(slot, client.born) };
        // Each life has unique ids of its own.
        let first_id = 5 * if self.connected { client.born - 1 } else { client.life };
        let rest = run(&self.clients[slot], slot, session, first_id, self.stores.dht.as_ref(), &client.told);
        for request in &rest.requests {
            if *request == Request::OpenSession {
                (client.link, client.session) = (Link::Up, 0);
            }
            client.out.push(request.clone());
        }
        let sent = |(number, call): &(usize, Call)| Open {
            call: call.clone(),
            flight: Flight::There(None),
            life: client.life,
            number: Some(*number),
        };
        client.calls.extend(rest.calls.iter().map(sent));
        client.rest = Some(rest);
    }

    /// Brings events to those who have the session and are connected.
    fn notify(state: &mut State, events: Vec<Notification>) {
        for Notification { session, kind, path } in events {
            let client = Rc::make_mut(&mut state.clients[slot_of(session)]);
            if client.link == Link::Up && client.session == usize::from(session) % 16 {
                client.incoming.push(Frame::Event(kind, path));
            }
        }
    }

    fn take(&self, state: &State, step: Step) -> State {
        let mut state = state.clone();
        match step {
            Step::Deliver(slot) => self.deliver(&mut state, slot),
            Step::Serve(slot, order) => {
                state.zookeeper.set_order_of_ends(order);
                serve(&mut state, slot);
                state.zookeeper.set_order_of_ends(0);
            }
            Step::ServeAdrift(at, order) => {
                let (session, request) = state.adrift.remove(at);
                let mut events = Vec::new();
                state.zookeeper.set_order_of_ends(order);
                state.zookeeper.apply(session, &request, &mut events);
                state.zookeeper.set_order_of_ends(0);
                Self::notify(&mut state, events);
            }
            Step::Reconnect(slot, fails) => {
                if fails {
                    state.at(slot).incoming.push(Frame::Session(SessionState::Disconnected));
                    self.deliver(&mut state, slot);
                    if state.clients[slot].link != Link::Down {
                        // The program has asked for another session instead.
                        return state;
                    }
                }
                // The server closes the older connection first.
                state.adrift.retain(|adrift| {
                    slot_of(adrift.0) != slot || usize::from(adrift.0) % 16 != state.clients[slot].session
                });
                let client = Rc::make_mut(&mut state.clients[slot]);
                let watches = &client.rest.as_ref().expect("it is alive").watches;
                let mut events = Vec::new();
                match state.zookeeper.reconnect(who(slot, client.session), watches, client.zxid, &mut events) {
                    Ok(()) => {
                        client.link = Link::Up;
                        client.incoming.push(Frame::Session(SessionState::Connected));
                        Self::notify(&mut state, events);
                    }
                    Err(_) => {
                        client.link = Link::Off;
                        client.incoming.push(Frame::Session(SessionState::Expired));
                    }
                }
            }
            Step::Ends(slot, number, value) => self.tell(&mut state, slot, Some(Told::Over(number, value))),
            Step::Interrupt(slot, number) => {
                state.spend(Fault::Interrupt);
                self.tell(&mut state, slot, Some(Told::Over(number, 0)));
            }
            Step::Cut(slot) => {
                state.spend(Fault::Disconnect);
                state.sets_adrift(slot);
                state.zookeeper.disconnect_slot(slot);
                state.at(slot).incoming.clear();
                state.at(slot).closed();
            }
            Step::Crash(slot) => {
                state.spend(Fault::Crash);
                state.sets_adrift(slot);
                state.zookeeper.disconnect_slot(slot);
                state.stores.died(who(slot, state.clients[slot].life));
                let dead = Rc::make_mut(&mut state.clients[slot]);
                let mut calls = std::mem::take(&mut dead.calls);
                calls.retain(|open| matches!(open.flight, Flight::There(_)) && open.call.outlives_its_caller());
                calls.iter_mut().for_each(|open| open.number = None);
                *dead = Client { calls, sessions: dead.sessions, ..self.client(dead.life, 0) };
            }
            Step::Restart(slot) => {
                state.spend(Fault::Restart);
                let dead = Rc::make_mut(&mut state.clients[slot]);
                let (session, calls) = (dead.sessions + 1, std::mem::take(&mut dead.calls));
                *dead = Client { calls, ..self.client(dead.life + 1, if self.connected { session } else { 0 }) };
                if self.connected {
                    state.zookeeper.open_session(who(slot, session));
                }
                self.tell(&mut state, slot, None);
            }
            Step::Elect(lost) => {
                state.spend(Fault::Election);
                state.adrift.clear();
                state.zookeeper.restart();
                for slot in 0..state.clients.len() {
                    let client = state.at(slot);
                    if client.link == Link::Up && !client.is_over() {
                        if lost >> slot & 1 == 1 {
                            client.incoming.clear();
                        }
                        client.closed();
                    }
                }
            }
            Step::Expire(session) => {
                state.spend(Fault::Expiry);
                state.zookeeper.begin_expiry(session);
            }
            Step::Lapse(session) => state.zookeeper.begin_expiry(session),
            Step::Apply(session, order) => {
                let connected = state.zookeeper.is_connected(session);
                let mut events = Vec::new();
                state.zookeeper.set_order_of_ends(order);
                state.zookeeper.apply_close(session, &mut events);
                state.zookeeper.set_order_of_ends(0);
                events.retain(|event| event.session != session);
                Self::notify(&mut state, events);
                let client = Rc::make_mut(&mut state.clients[slot_of(session)]);
                if connected && client.link == Link::Up && client.has(session) {
                    client.closed();
                }
            }
            Step::Call(slot, at, low) => {
                state.stores.documents.iter_mut().for_each(|documents| documents.draw_low_ids(low));
                let open = &mut Rc::make_mut(&mut state.clients[slot]).calls[at];
                let Flight::There(progress) = &open.flight else { unreachable!("an answered call") };
                match state.stores.serve(who(slot, open.life), &open.call, progress.as_ref()) {
                    Served::Waits => unreachable!("the step is enabled"),
                    Served::Going(progress) => open.flight = Flight::There(Some(progress)),
                    Served::Done(_) if open.number.is_none() => drop(state.at(slot).calls.remove(at)),
                    Served::Done(answer) => open.flight = Flight::Back(answer),
                }
                state.stores.documents.iter_mut().for_each(|documents| documents.draw_low_ids(false));
            }
            Step::Answer(slot, at) => {
                let Open { flight: Flight::Back(answer), number: Some(number), .. } = state.at(slot).calls.remove(at)
                else {
                    unreachable!("an answer somebody waits for")
                };
                self.tell(&mut state, slot, Some(Told::Answer(number, answer)));
            }
            Step::NoAnswer(slot, at) => {
                state.spend(Fault::Timeout);
                let open = state.at(slot).calls.remove(at);
                let number = open.number.expect("somebody waits");
                if matches!(open.flight, Flight::There(_)) && open.call.outlives_its_caller() {
                    state.at(slot).calls.push(Open { number: None, ..open });
                }
                self.tell(&mut state, slot, Some(Told::Answer(number, Err(StoreError::Unknown))));
            }
            Step::Duplicate(slot, at) => {
                state.spend(Fault::Duplicate);
                let copy = Open { number: None, flight: Flight::There(None), ..state.clients[slot].calls[at].clone() };
                state.at(slot).calls.push(copy);
            }
            Step::Store(number) => {
                let inner = state.stores.inner().swap_remove(number);
                inner.fault().into_iter().for_each(|fault| state.spend(fault));
                state.stores.take(&inner);
            }
        }
        state
    }

    fn deliver(&self, state: &mut State, slot: usize) {
        let client = Rc::make_mut(&mut state.clients[slot]);
        let told = match client.incoming.remove(0) {
            Frame::Reply { told, zxid, closes } => {
                client.zxid = client.zxid.max(zxid);
                if let Told::Reply(Ok(Response::Opened(session))) = &told {
                    (client.session, client.zxid) = (usize::from(*session) % 16, 0);
                }
                if closes {
                    (client.link, client.session, client.zxid) = (Link::Off, 0, 0);
                    // Nothing goes on behind it, in either direction.
                    client.out.clear();
                    client.incoming.clear();
                }
                told
            }
            Frame::Event(kind, path) => Told::Event(kind, path),
            Frame::Session(state) => {
                match state {
                    SessionState::Connected => {}
                    SessionState::Disconnected => {
                        client.out.clear();
                        if client.session != 0 && client.link == Link::Off {
                            // The connection broke behind the answer that opened the session.
                            client.link = Link::Down;
                        }
                    }
                    SessionState::Expired => {
                        client.out.clear();
                        (client.link, client.session, client.zxid) = (Link::Off, 0, 0);
                    }
                }
                Told::Session(state)
            }
        };
        self.tell(state, slot, Some(told));
    }

    /// Calls `visit` with every state, whether it is at rest, and a way there. Answers whether these are all; otherwise there are
    /// more than `most`.
    pub fn explore(&self, most: usize, mut visit: impl FnMut(&State, bool, &[Step])) -> bool {
        let start = self.start();
        #[expect(clippy::mutable_key_type, reason = "the servers only cache what follows from their data")]
        let mut known = FxHashSet::from_iter([start.clone()]);
        let mut open = vec![(start, Vec::new())];
        while let Some((state, way)) = open.pop() {
            let steps = state.steps(self.budget.disconnects > 0);
            visit(&state, !steps.iter().any(|(_, bound)| *bound), &way);
            for (step, _) in steps {
                let next = self.take(&state, step);
                if known.insert(next.clone()) {
                    open.push((next, [&way[..], &[step]].concat()));
                }
            }
            if known.len() > most {
                return false;
            }
        }
        true
    }

    /// The state at the end of a way.
    pub fn follow(&self, way: &[Step]) -> State {
        way.iter().fold(self.start(), |state, step| self.take(&state, *step))
    }
}

/// The server takes the client's oldest request.
fn serve(state: &mut State, slot: usize) {
    let client = Rc::make_mut(&mut state.clients[slot]);
    let request = client.out.remove(0);
    let opens = request == Request::OpenSession;
    client.sessions += usize::from(opens);
    let session = if opens { client.sessions } else { client.session };
    if !opens && (session == 0 || !state.zookeeper.is_alive(who(slot, session))) {
        // Of a session that is over the server takes nothing.
        return client.closed();
    }
    let session = who(slot, session);
    let mut events = Vec::new();
    let reply = state.zookeeper.apply(session, &request, &mut events);
    // Events of the client's own come before the answer, whatever has become of the session.
    let (own, others) = events.into_iter().partition::<Vec<_>, _>(|event| event.session == session);
    client.incoming.extend(own.into_iter().map(|event| Frame::Event(event.kind, event.path)));
    let closes = request == Request::CloseSession && reply.result.is_ok();
    let told = Told::Reply(reply.result.map_err(|failure| failure.error));
    client.incoming.push(Frame::Reply { told, zxid: reply.zxid, closes });
    if opens {
        client.incoming.push(Frame::Session(SessionState::Connected));
    }
    World::notify(state, others);
}
