//! PostgreSQL as a value that a search copies and hashes.

mod aliases;
mod as_server;
mod calls;
pub mod inspect;
mod records;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use overtake_base::names::OwnerId;

use self::aliases::Aliases;
pub use self::as_server::{Event, KIND};
#[cfg(test)]
pub use self::calls::Begun;
use crate::Result;
use crate::cluster::backend::{ANY_TIME, Input};
use crate::database::Recorded;
use crate::digest::{Bytes, Chain, Shared};
use crate::messages::{Messages, Reply};
use crate::oracle::Oracle;
use crate::orders::Action;
use crate::state::{Entry, Image, Outcome, Session, State};

/// One life of a client, and the number of its connection.
type ConnectionId = (OwnerId, u16);

/// The index of a table, and a line of its dump.
type Row = (usize, Vec<u8>);

/// The state of a real server, and the connections that it knows.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Postgres {
    image: Shared<Image>,
    /// Sorted by id. One whose session is like a new one is left out.
    connections: Vec<Connection>,
    aliases: Aliases,
    /// The Unix time in milliseconds.
    now: i64,
    /// Whether this run has had a deadlock.
    has_deadlocked: bool,
    /// For an audit: the first image, and every step since.
    history: Option<(Shared<Image>, Chain<Recorded>)>,
    aside: Aside,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Connection {
    id: ConnectionId,
    session: Shared<Session>,
    /// The connections that are in the way of its request.
    blockers: Vec<ConnectionId>,
    /// A timer or a cancellation has hit its request.
    interrupt: Option<Action>,
    /// The victim of a further deadlock has freed it, so it resumes before any new request. A victim that retries could
    /// otherwise take its first lock again every time, and no run would end.
    goes_first: bool,
    /// What the server has sent by itself, and how often the client has fetched that.
    outbox: Vec<u8>,
    pushes: u32,
    /// The client has gone. A backend notices that only when its request has ended.
    is_closed: bool,
}

/// What is no part of the state.
#[derive(Clone, Debug, Default)]
struct Aside {
    oracle: Oracle,
    /// The way of the next step, and whether its caller has given up on its connection.
    way: u8,
    is_late: bool,
    /// The tables to which the last step has committed a write.
    written: Vec<usize>,
    /// Whether that step has passed over a locked row.
    has_skipped: bool,
    /// The rows that it stands for, if those are not all.
    excerpt: Option<Arc<Vec<Row>>>,
}

impl PartialEq for Aside {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Aside {}

impl Hash for Aside {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Default for Postgres {
    fn default() -> Self {
        let (image, connections, aliases, aside) = Default::default();
        Self { image, connections, aliases, now: ANY_TIME, has_deadlocked: false, history: None, aside }
    }
}

impl Connection {
    /// How its request can go on.
    fn next_action(&self) -> Option<Action> {
        let can_resume = self.session.waiting.as_ref()?.can_resume;
        self.interrupt.or(can_resume.then_some(Action::Resume))
    }

    /// When its next timer that has an effect is due, and what that does.
    fn timer(&self) -> Option<(i64, Action)> {
        let check = self.session.waiting.iter().filter(|it| it.is_in_cycle).filter_map(|it| it.time_of_check);
        let timeout = self.session.deadline.map(|time| (time, Action::FireTimers));
        check.map(|time| (time, Action::CheckDeadlock)).chain(timeout).min_by_key(|(time, _)| *time)
    }

    fn is_idle(&self) -> bool {
        self.session.is_inert() && !self.session.script.is_in_transaction && !self.session.script.listens
    }

    fn seat_in_history(&self) -> u32 {
        u32::from(self.id.0) << 16 | u32::from(self.id.1)
    }
}

impl Postgres {
    /// Empties the memos that all clones share.
    #[cfg(test)]
    pub(crate) fn forget_steps(&self) {
        self.aside.oracle.forget_steps();
    }

    fn find(&self, id: ConnectionId) -> Option<usize> {
        self.connections.iter().position(|connection| connection.id == id)
    }

    fn find_or_open(&mut self, id: ConnectionId, startup: Bytes) -> usize {
        self.find(id).unwrap_or_else(|| {
            let at = self.connections.partition_point(|connection| connection.id < id);
            let (blockers, outbox, session) = (Vec::new(), Vec::new(), Session::new(startup).into());
            let (interrupt, goes_first, pushes, is_closed) = (None, false, 0, false);
            self.connections
                .insert(at, Connection { id, session, blockers, interrupt, goes_first, outbox, pushes, is_closed });
            at
        })
    }

    /// Each waiting connection with one that is in its way, as indices into `ids`.
    fn blockers_among(&self, ids: &[ConnectionId]) -> Vec<[usize; 2]> {
        let index = |id: &ConnectionId| ids.iter().position(|other| other == id);
        let pairs = self.connections.iter().flat_map(|it| it.blockers.iter().map(move |blocker| (&it.id, blocker)));
        let mut pairs = Vec::from_iter(pairs.filter_map(|(waiter, blocker)| Some([index(waiter)?, index(blocker)?])));
        pairs.sort_unstable();
        pairs
    }

    /// Gives the connection at this index an input, or ends its session.
    fn step(&mut self, at: usize, input: Option<Input>) -> Result<Arc<Outcome>> {
        // The order does not depend on who has the sessions, so that clients with the same code share their steps.
        let matters = |it: &Session| it.seat.is_some() || !it.is_inert() || it.script.listens;
        let session = |other: &usize| &self.connections[*other].session;
        let mut order =
            Vec::from_iter((0..self.connections.len()).filter(|other| *other == at || matters(session(other))));
        order.sort_by_key(|other| (session(other).seat.unwrap_or(u32::MAX), *other != at, session(other).digest()));
        let sessions = order.iter().map(|other| self.connections[*other].session.clone()).collect();
        let index = order.iter().position(|other| *other == at).expect("it is among them");
        let ids: Vec<_> = order.iter().map(|other| self.connections[*other].id).collect();
        let state = State { image: self.image.clone(), sessions, blockers: self.blockers_among(&ids) };
        let outcome = self.aside.oracle.step(&state, index, input.as_ref())?;

        self.image = outcome.state.image.clone();
        self.aside.written.clone_from(&outcome.written);
        self.aside.has_skipped |= outcome.has_skipped;
        (self.connections[at].interrupt, self.connections[at].goes_first) = (None, false);
        let is_victim = input.is_some_and(|it| it.action == Action::CheckDeadlock) && outcome.reply.is_some();
        let is_further_victim = is_victim && std::mem::replace(&mut self.has_deadlocked, true);
        for (index, (other, session)) in order.iter().zip(&outcome.state.sessions).enumerate() {
            let connection = &mut self.connections[*other];
            connection.session = session.clone();
            let is_in_cycle = session.waiting.as_ref().is_some_and(|waiting| waiting.is_in_cycle);
            connection.interrupt.take_if(|action| *action == Action::CheckDeadlock && !is_in_cycle);
            connection.goes_first =
                (connection.goes_first || is_further_victim) && connection.next_action() == Some(Action::Resume);
            let blockers = outcome.state.blockers.iter().filter(|pair| pair[0] == index);
            connection.blockers = blockers.map(|pair| ids[pair[1]]).collect();
            let pushes = outcome.pushes.iter().filter(|(to, _)| *to == index && !connection.is_closed);
            pushes.for_each(|(_, push)| connection.outbox.extend_from_slice(push));
        }
        if let Some((_, history)) = &mut self.history {
            let seat = |index: usize| self.connections[order[index]].seat_in_history();
            let pushes =
                outcome.pushes.iter().filter(|(to, _)| *to != index).map(|(to, push)| (seat(*to), push.clone()));
            history.push(Recorded {
                entry: Entry { seat: seat(index), ..outcome.entry.clone() },
                pushes: pushes.collect(),
            });
        }
        Ok(outcome)
    }

    /// The client has closed the connection at this index, or has died.
    fn close(&mut self, at: usize) -> Result<()> {
        let connection = &mut self.connections[at];
        (connection.is_closed, connection.outbox, connection.pushes) = (true, Vec::new(), 0);
        let is_trivial = connection.is_idle() && connection.session.seat.is_none();
        if connection.session.waiting.is_none() && !connection.session.is_over && !is_trivial {
            self.step(at, None)?;
        }
        Ok(())
    }

    /// Forgets the connections that no longer matter.
    fn tidy(&mut self) {
        self.connections.retain(|it| {
            let is_new =
                it.pushes == 0 && it.outbox.is_empty() && *it.session == Session::new(it.session.startup.clone());
            it.session.seat.is_some() || !is_new && !it.is_closed
        });
    }

    /// A reply for the connection at this index, after what the server has sent by itself.
    fn reply(&mut self, at: usize, bytes: &[u8]) -> Reply {
        let connection = &mut self.connections[at];
        let mut messages = Messages::new([&std::mem::take(&mut connection.outbox), bytes].concat(), |_| {});
        self.aliases.resolve(&mut messages);
        Reply {
            messages,
            is_idle: connection.is_idle() && !connection.session.is_over,
            expects_push: connection.session.expects_push(),
            pushes: connection.pushes,
            is_last: connection.session.is_over,
        }
    }
}
