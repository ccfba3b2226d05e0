//! A state of the naive explorer, and what can happen in it.

use std::rc::Rc;

use overtake_recipes::{EventKind, SessionState, StoreError};
use overtake_sim::names::{OwnerId, Text, slot_of, who};
use overtake_sim::stores::{Answer, Call, Progress, Served, Stores};
use overtake_sim::world::{Budget, Fault};
use overtake_sim::zookeeper::{Request, Response, ZooKeeper};

use super::client::{Rest, Told};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Link {
    Up,
    Down,
    Off,
}

/// On its way to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Frame {
    /// With the zxid of its header, and whether it is the end of the session that the client has asked for.
    Reply {
        told: Told,
        zxid: u32,
        closes: bool,
    },
    Event(EventKind, Text),
    Session(SessionState),
}

/// How far a call to a store has come.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Flight {
    There(Option<Progress>),
    Back(Result<Answer, StoreError>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Open {
    pub call: Call,
    pub flight: Flight,
    /// The life of the process that has made it.
    pub life: usize,
    /// For whom: the number in its program. `None`: nobody waits for it any more.
    pub number: Option<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Client {
    /// `None`: the process is dead.
    pub rest: Option<Rest>,
    pub told: Vec<Told>,
    /// How often the process was started again.
    pub life: usize,
    /// The number of the session that the program found at its start, 0 for none.
    pub born: usize,
    pub link: Link,
    /// The number of the session that the library has, 0 for none.
    pub session: usize,
    /// The number of the last one that it has opened.
    pub sessions: usize,
    /// The highest zxid that it has seen in this session.
    pub zxid: u32,
    pub out: Vec<Request>,
    pub incoming: Vec<Frame>,
    pub calls: Vec<Open>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    pub zookeeper: ZooKeeper,
    pub stores: Stores,
    pub budget: Budget,
    pub clients: Vec<Rc<Client>>,
    /// Writes that the server may still take although their connection is gone.
    pub adrift: Vec<(OwnerId, Request)>,
}

/// In how many orders a session's nodes may go when it ends.
const ORDERS: u8 = 4;

/// One thing that happens, to the client at the slot or with the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Deliver(usize),
    /// If it ends a session: in which order its nodes go.
    Serve(usize, u8),
    /// The server takes the write of that place whose connection is gone; if it ends a session: in which order its nodes go.
    ServeAdrift(usize, u8),
    /// Whether a first attempt fails, and with it what was asked meanwhile.
    Reconnect(usize, bool),
    /// A wait of its own ends, with that value.
    Ends(usize, usize, u8),
    Interrupt(usize, usize),
    Cut(usize),
    Crash(usize),
    Restart(usize),
    /// The server starts again; what was on its way to clients with these bits is lost.
    Elect(u16),
    Expire(OwnerId),
    Lapse(OwnerId),
    /// In which order its nodes go.
    Apply(OwnerId, u8),
    /// A store goes on with the call of that place; whether new documents get low ids.
    Call(usize, usize, bool),
    Answer(usize, usize),
    NoAnswer(usize, usize),
    Duplicate(usize, usize),
    /// A store does the thing of that number by itself.
    Store(usize),
}

impl Client {
    pub fn is_over(&self) -> bool {
        self.rest.as_ref().is_some_and(|rest| rest.over)
    }

    /// Whether the library has the session, or is about to hear that it is open.
    pub fn has(&self, session: OwnerId) -> bool {
        let opens = |frame: &Frame| match frame {
            Frame::Reply { told: Told::Reply(Ok(Response::Opened(opened))), .. } => *opened == session,
            _ => false,
        };
        let index = usize::from(session) % 16;
        self.rest.is_some() && (self.session == index || self.incoming.iter().any(opens))
    }

    /// The server closes the connection: what it has written before still arrives.
    pub fn closed(&mut self) {
        self.out.clear();
        self.link = if self.session == 0 { Link::Off } else { Link::Down };
        self.incoming.push(Frame::Session(SessionState::Disconnected));
    }
}

impl State {
    pub fn at(&mut self, slot: usize) -> &mut Client {
        Rc::make_mut(&mut self.clients[slot])
    }

    fn left(&self, fault: Fault) -> bool {
        self.budget.get(fault) > 0
    }

    pub fn spend(&mut self, fault: Fault) {
        self.budget = self.budget.with(fault, self.budget.get(fault) - 1);
    }

    /// The connection of the client goes; what it has sent is on its way all the same.
    pub fn sets_adrift(&mut self, slot: usize) {
        let client = &self.clients[slot];
        let session = who(slot, client.session);
        let writes =
            client.out.iter().filter(|r| r.is_write() && **r != Request::OpenSession && client.link == Link::Up);
        self.adrift.extend(writes.map(|request| (session, request.clone())));
    }

    /// What can happen now, and whether it is bound to happen some time if nothing else does.
    /// `breaks`: connections may break in this world at all.
    pub fn steps(&self, breaks: bool) -> Vec<(Step, bool)> {
        let mut steps = Vec::new();
        for (slot, client) in self.clients.iter().enumerate() {
            self.calls(slot, &mut steps);
            let Some(rest) = &client.rest else {
                if self.left(Fault::Restart) {
                    steps.push((Step::Restart(slot), false));
                }
                continue;
            };
            if !client.incoming.is_empty() {
                steps.push((Step::Deliver(slot), true));
            }
            if !client.out.is_empty() && client.link == Link::Up {
                steps.push((Step::Serve(slot, 0), true));
                if client.out[0] == Request::CloseSession {
                    steps.extend((1..ORDERS).map(|order| (Step::Serve(slot, order), true)));
                }
            }
            if client.incoming.is_empty() && client.link == Link::Down {
                steps.push((Step::Reconnect(slot, false), true));
                if breaks && !client.out.is_empty() {
                    steps.push((Step::Reconnect(slot, true), true));
                }
            }
            for &(number, values) in &rest.waits {
                steps.extend((0..values).map(|value| (Step::Ends(slot, number, value), true)));
            }
            if self.left(Fault::Interrupt) {
                steps.extend(rest.interrupts.iter().map(|&number| (Step::Interrupt(slot, number), false)));
            }
            if self.left(Fault::Disconnect) && client.link == Link::Up && !rest.over {
                steps.push((Step::Cut(slot), false));
            }
            if self.left(Fault::Crash) && !rest.over {
                steps.push((Step::Crash(slot), false));
            }
        }
        if self.left(Fault::Election) {
            let loses = |client: &Client| client.link == Link::Up && !client.is_over() && !client.incoming.is_empty();
            let may =
                self.clients.iter().enumerate().map(|(slot, client)| u16::from(loses(client)) << slot).sum::<u16>();
            steps.extend((0..=may).filter(|lost| lost & !may == 0).map(|lost| (Step::Elect(lost), false)));
        }
        for (at, (session, request)) in self.adrift.iter().enumerate() {
            if self.zookeeper.is_alive(*session) && !self.adrift[..at].iter().any(|before| before.0 == *session) {
                steps.push((Step::ServeAdrift(at, 0), false));
                if *request == Request::CloseSession {
                    steps.extend((1..ORDERS).map(|order| (Step::ServeAdrift(at, order), false)));
                }
            }
        }
        for session in self.zookeeper.sessions() {
            let client = &self.clients[slot_of(session)];
            if self.zookeeper.is_closing(session) {
                steps.extend((0..ORDERS).map(|order| (Step::Apply(session, order), true)));
            } else if !client.has(session) {
                steps.push((Step::Lapse(session), true));
            } else if self.left(Fault::Expiry) && !client.is_over() {
                steps.push((Step::Expire(session), false));
            }
        }
        for (number, inner) in self.stores.inner().iter().enumerate() {
            if inner.fault().is_none_or(|fault| self.left(fault)) {
                steps.push((Step::Store(number), inner.fault().is_none()));
            }
        }
        steps
    }

    fn calls(&self, slot: usize, steps: &mut Vec<(Step, bool)>) {
        for (at, open) in self.clients[slot].calls.iter().enumerate() {
            let outlives = open.call.outlives_its_caller();
            match &open.flight {
                Flight::Back(_) => steps.push((Step::Answer(slot, at), true)),
                Flight::There(progress) => {
                    let caller = who(slot, open.life);
                    if self.stores.clone().serve(caller, &open.call, progress.as_ref()) != Served::Waits {
                        // What nobody waits for may never arrive.
                        let forced = open.number.is_some() || progress.is_some();
                        steps.extend([false, true].map(|low| (Step::Call(slot, at, low), forced)));
                    }
                    if open.number.is_some() && outlives && self.left(Fault::Duplicate) {
                        steps.push((Step::Duplicate(slot, at), false));
                    }
                }
            }
            if open.number.is_some() && self.left(Fault::Timeout) {
                steps.push((Step::NoAnswer(slot, at), false));
            }
        }
    }
}
