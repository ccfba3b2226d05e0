//! The pending operations of a run, and how the simulated client library applies observations to them.

use std::collections::{BTreeMap, VecDeque};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Waker};

use overtake_base::sort::Sort;
use overtake_platform::Refusal;
use overtake_platform::sandbox;
use overtake_recipes::{SessionState, ZkError};
use smallvec::SmallVec;

use super::addresses::Addresses;
use super::clock::{self, SharedClock};
use super::deployment::Deployment;
use super::learnt::Learnt;
use super::observation::{Observation, Operation, Unread};
use super::output::Output;
use super::remote::Link;
use super::uuids;
use crate::fenced_write::Effect;
use crate::names::{OwnerId, Text};
use crate::runner::{ProcessSetup, Shortcuts};
use crate::time::duration::MILLISECOND;
use crate::zookeeper::{Request, Response, WatchTable};
use overtake_stores::HashTable;
use overtake_stores::server::AnyRequest;

/// The future of a task. Only the main task returns a result.
pub(crate) type Code = dyn Future<Output = Option<Result<(), String>>>;

/// One task of a program.
pub(crate) struct Task {
    /// Polled when it is woken.
    pub code: Pin<Box<Code>>,
    /// Whether the client can finish while this task still waits.
    pub background: bool,
}

/// The kind of an operation, with its arguments.
#[derive(Clone, Debug)]
pub(crate) enum Kind {
    Request(Request),
    Watch(Option<WatchTable>, Text),
    /// The duration in nanoseconds. Under the shared clock it counts from the client's start.
    Timer(u64),
    Work(&'static str),
    Choice(u8),
    Interrupt,
    Effect(Effect),
    Call(AnyRequest),
}

#[derive(Debug)]
pub(crate) struct OpState {
    pub kind: Kind,
    /// For requests and watches: the index of their connection.
    pub connection: u8,
    /// The result, from its arrival until it is read.
    pub ready: Option<Observation>,
    /// The watch that the reply registered.
    pub watch: Option<usize>,
    /// For watches: events not yet read.
    pub unread: VecDeque<Unread>,
    /// For watches: no further znode event can arrive.
    pub spent: bool,
    pub answered: bool,
    /// Whether this is a request or call that has not been polled yet.
    pub unsent: bool,
    pub dropped: bool,
    /// Whether the client holds a handle to the operation.
    pub held: bool,
    /// The position in creation order.
    pub made: usize,
    /// Under the shared clock: the local time of its creation, in milliseconds.
    pub began: u64,
    /// Whether a background task created the operation.
    pub background: bool,
    /// The task that waits for the result or the next event.
    pub waker: Option<Waker>,
}

/// Substitutes for values that a client must not depend on.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Disguise {
    /// Replaces untracked zxids. Unless it is 0, it decreases with each use, which real zxids never do.
    pub untracked_zxid: i64,
    /// Replaces a parent's cversion when sequence numbers are renumbered.
    pub cversion: Option<i32>,
    /// The jitter, before clamping. In an untimed world only sleep durations may depend on it.
    pub jitter: u32,
}

impl Disguise {
    /// Whether the values differ from those that the search gives.
    pub fn is_worn(self) -> bool {
        self.untracked_zxid != 0
    }
}

#[derive(Default)]
pub(crate) struct Inner {
    pub slot: usize,
    pub ops: Vec<OpState>,
    pub marks: BTreeMap<&'static str, Option<Text>>,
    /// How often the mark `holds` is set, under the shared clock.
    pub holders: usize,
    pub output: Output,
    /// Whether the task being polled is a background task.
    pub in_background: bool,
    /// Whether at some point only background tasks were left.
    pub has_returned: bool,
    #[allow(clippy::vec_box, reason = "a task must keep its address when it is moved")]
    pub spawned: Vec<Box<Task>>,
    pub session: OwnerId,
    /// The session of each connection after the first, or 0 if it has none.
    pub further_sessions: Vec<OwnerId>,
    /// The latest version of the hash ring that the client knows.
    pub ring: u16,
    /// The configuration of the key-value store, for finding the owner of a key.
    pub table: Option<Arc<HashTable>>,
    /// Whether the search must choose the first branch of each `select!`.
    pub starts: bool,
    /// The facts known about a hosted client. `numbers` identifies its random stream.
    pub learnt: Option<Arc<Learnt>>,
    pub numbers: u64,
    /// The random stream of its imports, if it is a copy of a template.
    pub numbers_of_imports: Option<u64>,
    /// The random UUIDs that the client has generated.
    pub uuids: Vec<uuids::Known>,
    /// The other ids that servers have sent to the client.
    pub received_ids: std::collections::BTreeSet<String>,
    pub deployment: Deployment,
    /// A bit set of the transaction numbers in use.
    pub transactions: u64,
    pub drawn: usize,
    /// The exclusive end of this incarnation's range of unique ids.
    pub ids_end: usize,
    pub since: u8,
    pub dead: bool,
    pub disguise: Disguise,
    /// Timers keep their durations.
    pub timed: bool,
    /// Set if the client runs under the shared clock.
    pub clock: Option<SharedClock>,
    /// Set if the client is an operating-system process.
    pub process: Option<ProcessSetup>,
    /// Whether the run logs the source line of each request.
    pub reports_origins: bool,
    /// Those that this run may take.
    pub shortcuts: Shortcuts,
    /// Requests made since the last observation.
    pub sent: Vec<usize>,
    /// Number of operations made.
    pub made: usize,
    /// The value of `made` before the last observation.
    pub made_before: usize,
    /// The lines that a hosted client has logged since the last observation.
    pub logged: Vec<String>,
    /// The server addresses, if the client runs against real servers instead of a world.
    pub real: Option<Addresses>,
    /// Set if the client is a closure in a process of its own.
    pub link: Option<Box<Link>>,
}

impl Inner {
    /// Starts an operation at the lowest free index, so that indices repeat when the client's behaviour does.
    pub(crate) fn issue(&mut self, kind: Kind) -> usize {
        sandbox::simulator(|| self.begin(kind))
    }

    fn begin(&mut self, kind: Kind) -> usize {
        let place = self.ops.iter().position(|op| !op.held && !op.is_open());
        let id = place.unwrap_or(self.ops.len());
        match place {
            Some(id) => self.ops[id].reuse(kind),
            None => self.ops.push(OpState {
                kind,
                connection: 0,
                ready: None,
                watch: None,
                unread: VecDeque::new(),
                spent: false,
                answered: false,
                unsent: false,
                dropped: false,
                held: true,
                made: 0,
                began: 0,
                background: false,
                waker: None,
            }),
        }
        let op = &mut self.ops[id];
        (op.held, op.made, op.background) = (true, self.made, self.in_background);
        self.made += 1;
        if self.clock.is_some() {
            op.began = clock::now();
            if let Kind::Timer(nanos) = &mut op.kind {
                *nanos = nanos.saturating_add(op.began.saturating_mul(MILLISECOND));
            }
        }
        if self.real.is_some() {
            // Without a scheduler, local operations complete immediately.
            match op.kind {
                Kind::Work(_) | Kind::Timer(_) | Kind::Choice(_) if self.link.is_some() => {}
                Kind::Work(_) | Kind::Timer(_) => op.ends(Observation::Fire(0)),
                Kind::Choice(_) => op.ends(Observation::Choice(0, 0)),
                Kind::Interrupt => {}
                _ => Refusal::unsupported(
                    "the handles of the `Context` reach only simulated servers",
                    "use a client library with an address such as `host.redis_url()`",
                )
                .raise(),
            }
            return id;
        }
        op.unsent = matches!(op.kind, Kind::Request(_) | Kind::Call(_));
        id
    }

    /// Sends a request or call on its first poll, because futures are lazy.
    pub(crate) fn send(&mut self, id: usize) {
        if !std::mem::take(&mut self.ops[id].unsent) {
            return;
        }
        let is_dead = self.is_dead(self.ops[id].connection);
        let op = &mut self.ops[id];
        op.made = self.made;
        self.made += 1;
        if is_dead && matches!(&op.kind, Kind::Request(request) if *request != Request::OpenSession) {
            // An expired handle fails the request locally.
            op.ready = Some(Observation::Reply(0, Some(Err(ZkError::SessionExpired))));
            op.answered = true;
            return;
        }
        sandbox::simulator(|| self.sent.push(id));
        self.since = self.since.saturating_add(1);
    }

    /// The ids of the pending operations, in creation order.
    pub(crate) fn open(&self) -> SmallVec<[usize; 8]> {
        let mut open: SmallVec<[usize; 8]> = (0..self.ops.len()).filter(|&i| self.ops[i].is_open()).collect();
        open.order_by_key(|&i| self.ops[i].made);
        open
    }

    /// The creation numbers of the pending operations.
    pub(crate) fn open_by_making(&self) -> Vec<usize> {
        self.open().into_iter().map(|id| self.ops[id].made).collect()
    }

    /// Whether all pending operations belong to background tasks.
    pub(crate) fn is_idle(&self) -> bool {
        self.open().into_iter().all(|id| self.ops[id].background)
    }

    /// Whether a task waits for a write.
    pub(crate) fn writes(&self) -> bool {
        self.ops.iter().filter(|op| op.is_open() && !op.answered && !op.dropped).any(|op| match &op.kind {
            Kind::Request(request) => matches!(request, Request::Write(_) | Request::Create2(_) | Request::Multi(_)),
            Kind::Call(call) => call.may_write(),
            kind => matches!(kind, Kind::Effect(_)),
        })
    }

    /// Fails the pending requests of a connection, and wakes their tasks, in creation order.
    fn fail_requests(&mut self, connection: u8, error: ZkError) {
        for id in self.open() {
            let op = &mut self.ops[id];
            if matches!(op.kind, Kind::Request(_)) && !op.answered && op.connection == connection {
                op.ends(Observation::Reply(0, Some(Err(error))));
            }
        }
    }

    /// Compacts the creation numbers. An ever-growing counter would leak through the stack into the padding of the
    /// model's values, and make every iteration of a loop a new state.
    pub(crate) fn count_anew(&mut self) {
        sandbox::simulator(|| {
            let mut order: SmallVec<[usize; 8]> = (0..self.ops.len()).collect();
            order.order_by_key(|&op| self.ops[op].made);
            order.iter().enumerate().for_each(|(made, &op)| self.ops[op].made = made);
        });
        self.made = self.ops.len();
        self.made_before = self.made;
    }

    /// Whether the observation's indices are in range. A nondeterministic client may have diverged from its history.
    pub(crate) fn waits_for(&self, obs: &Observation) -> bool {
        let open = self.ops.iter().filter(|op| op.is_open()).count();
        match obs {
            Observation::FurtherSession(connection, _) => usize::from(*connection) <= self.further_sessions.len(),
            _ => obs.places().iter().all(|at| usize::from(*at) < open),
        }
    }

    pub(crate) fn observe(&mut self, obs: &Observation) {
        let open = self.open();
        match obs {
            Observation::Reply(pos, result) => {
                let id = open[*pos as usize];
                self.ops[id].answered = true;
                let Some(result) = result else { return };
                self.answer(id, result);
                self.ops[id].ends(Observation::Reply(0, Some(result.clone())));
                if result.is_ok() && matches!(self.ops[id].kind, Kind::Request(Request::CloseSession)) {
                    // The server ignores requests that were sent after the close.
                    self.fail_requests(self.ops[id].connection, ZkError::SessionExpired);
                }
            }
            Observation::Event(positions, kind, path) => {
                self.since = 0;
                for pos in positions {
                    let op = &mut self.ops[open[*pos as usize]];
                    op.watch_matches(Unread::Node(*kind, *path));
                    if let Kind::Watch(Some(table), _) = op.kind {
                        op.spent |= table.is_one_shot();
                    }
                }
            }
            Observation::Session(state) => self.session_changed(0, *state),
            Observation::FurtherSession(connection, state) => self.session_changed(*connection, *state),
            Observation::Answer(pos, result) => {
                let op = &mut self.ops[open[*pos as usize]];
                op.answered = true;
                if result.is_some() {
                    op.ends(Observation::Answer(0, result.clone()));
                }
            }
            Observation::Ring(version) => self.ring = *version,
            Observation::Unpolled(obs) => self.observe(obs),
            Observation::Fire(pos) | Observation::Choice(pos, _) | Observation::Written(pos, _) => {
                self.ops[open[*pos as usize]].ends(obs.clone());
            }
        }
    }

    /// Applies a change of a connection's state to its requests and watches.
    fn session_changed(&mut self, connection: u8, state: SessionState) {
        match state {
            SessionState::Disconnected => self.fail_requests(connection, ZkError::ConnectionLoss),
            SessionState::Expired => {
                self.fail_requests(connection, ZkError::SessionExpired);
                match connection {
                    // A model can still read the id of its expired session.
                    0 => self.dead = true,
                    _ => self.set_session(connection, 0),
                }
            }
            SessionState::Connected => {}
        }
        for id in self.open() {
            let op = &mut self.ops[id];
            if matches!(op.kind, Kind::Watch(..)) && !op.dropped && !op.spent && op.connection == connection {
                op.watch_matches(Unread::Session(state));
                op.spent |= state == SessionState::Expired;
            }
        }
    }

    /// Applies a reply to the session, and registers its watch.
    pub(crate) fn answer(&mut self, id: usize, result: &Result<Response, ZkError>) {
        let Kind::Request(request) = &self.ops[id].kind else {
            return;
        };
        let connection = self.ops[id].connection;
        let watch = result.as_ref().ok().and_then(|answer| request.leaves_watch(answer));
        match (request, result) {
            (Request::OpenSession, Ok(Response::Opened(session))) => self.set_session(connection, *session),
            (Request::CloseSession, Ok(_)) => self.set_session(connection, 0),
            _ => {}
        }
        if let Some((table, path)) = watch {
            let watch = self.issue(Kind::Watch(Some(table), path));
            self.ops[watch].connection = connection;
            (self.ops[watch].dropped, self.ops[watch].held) = (self.ops[id].dropped, self.ops[id].held);
            self.ops[id].watch = Some(watch);
        }
    }
}

impl OpState {
    /// Reuses this entry for a new operation, and keeps the event queue's allocation.
    fn reuse(&mut self, kind: Kind) {
        self.kind = kind;
        self.connection = 0;
        self.ready = None;
        self.waker = None;
        self.watch = None;
        self.unread.clear();
        (self.spent, self.answered, self.dropped) = (false, false, false);
    }

    /// Whether the operation is pending for the world or for the client.
    pub(crate) fn is_open(&self) -> bool {
        match self.kind {
            _ if self.unsent => false,
            Kind::Request(_) => !self.answered || (self.ready.is_some() && !self.dropped),
            Kind::Watch(..) => !(self.dropped || self.spent && self.unread.is_empty()),
            // A sent message stays in flight even if its future is dropped.
            Kind::Effect(_) | Kind::Call(_) => !self.answered || (self.ready.is_some() && !self.dropped),
            _ => !self.dropped && (!self.answered || self.ready.is_some()),
        }
    }

    /// Completes the operation and wakes its task.
    pub(crate) fn ends(&mut self, answer: Observation) {
        self.answered = true;
        self.ready = Some(answer);
        self.wake();
    }

    /// Delivers an event to the watch.
    pub(crate) fn watch_matches(&mut self, event: Unread) {
        sandbox::simulator(|| self.unread.push_back(event));
        self.wake();
    }

    fn wake(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    /// Takes the result, or registers the waker if there is none yet.
    pub(crate) fn take_or_wait(&mut self, cx: &mut Context<'_>) -> Option<Observation> {
        let ready = self.ready.take();
        if ready.is_none() {
            self.wait(cx);
        }
        ready
    }

    pub(crate) fn wait(&mut self, cx: &mut Context<'_>) {
        match &mut self.waker {
            Some(waker) => waker.clone_from(cx.waker()),
            none => *none = Some(cx.waker().clone()),
        }
    }

    /// The operation as it appears in a node's key.
    pub(crate) fn view(&self, timed: bool) -> Operation {
        match &self.kind {
            Kind::Request(request) if !self.answered => Operation::Request(request.clone(), self.dropped),
            Kind::Call(call) if !self.answered => Operation::Call(call.clone(), self.dropped),
            Kind::Watch(table, path) => Operation::Watch(*table, *path, self.unread.iter().copied().collect()),
            kind => match (&self.ready, kind) {
                (Some(ready), _) => Operation::Ready(ready.clone()),
                (None, Kind::Timer(nanos)) => Operation::Timer(if timed { *nanos } else { 0 }),
                (None, Kind::Work(label)) => Operation::Work(label),
                (None, Kind::Choice(n)) => Operation::Choice(*n),
                (None, Kind::Effect(effect)) => Operation::Effect(*effect),
                (None, _) => Operation::Interrupt,
            },
        }
    }
}
