//! The operations of a run: what a program has asked for, and what the client library makes of what is observed.

use std::collections::{BTreeMap, VecDeque};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Waker};

use overtake_platform::Refusal;
use overtake_platform::sandbox;
use overtake_recipes::{SessionState, ZkError};

use super::learnt::Learnt;
use super::observation::{Obs, OpView, Unread};
use super::real_servers::RealServers;
use super::uuids;
use crate::base::fenced_write::Effect;
use crate::names::{OwnerId, Text};
use crate::stores::{Call, HashTable};
use crate::zookeeper::{Request, Response, WatchTable};

/// What a task does. Only the main one ends with a result.
pub(crate) type Code = dyn Future<Output = Option<Result<(), String>>>;

/// One task of a program.
pub(crate) struct Task {
    /// Polled when it is woken.
    pub code: Pin<Box<Code>>,
    /// It may watch for ever.
    pub background: bool,
}

/// What an operation is, beyond its being open.
#[derive(Clone, Debug)]
pub(crate) enum Kind {
    Request(Request),
    Watch(Option<WatchTable>, Text),
    /// For so many nanoseconds.
    Timer(u64),
    Work(&'static str),
    Choice(u8),
    Interrupt,
    Effect(Effect),
    Call(Call),
}

#[derive(Debug)]
pub(crate) struct OpState {
    pub kind: Kind,
    /// The answer, once it is there and until it is read.
    pub ready: Option<Obs>,
    /// The watch that came with the answer.
    pub watch: Option<usize>,
    /// For watches: events not yet read.
    pub unread: VecDeque<Unread>,
    /// For watches: no node event can come any more.
    pub spent: bool,
    pub answered: bool,
    /// A request or call that nobody has awaited yet.
    pub unsent: bool,
    pub dropped: bool,
    /// The program has a handle to it.
    pub held: bool,
    /// How many operations were made before it.
    pub made: usize,
    /// A task that may watch for ever has made it.
    pub background: bool,
    /// Who waits for the answer, or for the next event.
    pub waker: Option<Waker>,
}

/// What is shown in place of numbers that a program is not meant to look at.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Disguise {
    /// Stands for zxids that the world does not track; where it is not 0, each is lower than the one before, as no real ones are.
    pub untracked_zxid: i64,
    /// Stands for a parent's cversion where sequence numbers are renumbered.
    pub cversion: Option<i32>,
    /// What jitter is, within its bound: without a clock, nothing but a pause may depend on it.
    pub jitter: u32,
}

#[derive(Default)]
pub(crate) struct Inner {
    pub slot: usize,
    pub ops: Vec<OpState>,
    pub marks: BTreeMap<&'static str, Option<Text>>,
    /// The task that is polled may watch for ever.
    pub in_background: bool,
    /// There was a moment with no other tasks than such.
    pub has_returned: bool,
    #[allow(clippy::vec_box, reason = "each task keeps its address when it gets its place")]
    pub spawned: Vec<Box<Task>>,
    pub session: OwnerId,
    /// The newest ring of the hash table that the client has heard of.
    pub ring: u16,
    /// The hash table as it is set up, to find owners of keys by.
    pub table: Option<Arc<HashTable>>,
    /// The services that the world does not have, a bit each.
    pub absent: u8,
    /// Whether it matters with which branch a `select!` begins.
    pub starts: bool,
    /// What was learnt of the program on its machine, and which random numbers it is given.
    pub learnt: Option<Arc<Learnt>>,
    pub numbers: u64,
    /// The UUIDs that it has made of them.
    pub uuids: Vec<uuids::Known>,
    /// How many Redis servers the world has.
    pub redis: usize,
    /// Whether a replica may take over from one of them.
    pub fails_over: bool,
    /// How many nodes its hash table has.
    pub nodes: usize,
    pub deployment: super::stores::Deployment,
    /// The numbers of transactions that are in use, a bit each.
    pub transactions: u64,
    pub drawn: usize,
    /// Ids that this life of the program may not reach.
    pub ids_end: usize,
    pub since: u8,
    pub dead: bool,
    pub disguise: Disguise,
    /// Timers keep their durations.
    pub timed: bool,
    /// Requests made since the last observation.
    pub sent: Vec<usize>,
    /// Number of operations made.
    pub made: usize,
    /// The same before the last observation.
    pub made_before: usize,
    /// What the program's machine was told to log since the last observation.
    pub logged: Vec<String>,
    /// There is no world: the program runs on real servers, at these addresses.
    pub real: Option<RealServers>,
}

impl Inner {
    /// Begins an operation, at the first place that nobody looks at: places repeat when a program does.
    pub(crate) fn issue(&mut self, kind: Kind) -> usize {
        sandbox::simulator(|| self.begin(kind))
    }

    fn begin(&mut self, kind: Kind) -> usize {
        let place = self.ops.iter().position(|op| !op.held && !op.is_open());
        let id = place.unwrap_or(self.ops.len());
        match place {
            Some(id) => self.ops[id].begin_anew(kind),
            None => self.ops.push(OpState {
                kind,
                ready: None,
                watch: None,
                unread: VecDeque::new(),
                spent: false,
                answered: false,
                unsent: false,
                dropped: false,
                held: true,
                made: 0,
                background: false,
                waker: None,
            }),
        }
        let op = &mut self.ops[id];
        (op.held, op.made, op.background) = (true, self.made, self.in_background);
        self.made += 1;
        if self.real.is_some() {
            // Nobody decides when; it takes no time.
            match op.kind {
                Kind::Work(_) | Kind::Timer(_) => op.ends(Obs::Fire(0)),
                Kind::Choice(_) => op.ends(Obs::Choice(0, 0)),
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

    /// Sends a request or a call when it is polled first: a future that nobody awaits does nothing.
    pub(crate) fn send(&mut self, id: usize) {
        let op = &mut self.ops[id];
        if !std::mem::take(&mut op.unsent) {
            return;
        }
        op.made = self.made;
        self.made += 1;
        if self.dead && matches!(&op.kind, Kind::Request(request) if *request != Request::OpenSession) {
            // A dead handle answers at once, without the server.
            op.ready = Some(Obs::Reply(0, Some(Err(ZkError::SessionExpired))));
            op.answered = true;
            return;
        }
        sandbox::simulator(|| self.sent.push(id));
        self.since = self.since.saturating_add(1);
    }

    /// Ids of the operations that are not over, in the order of their making.
    pub(crate) fn open(&self) -> Vec<usize> {
        let mut open: Vec<usize> = (0..self.ops.len()).filter(|&i| self.ops[i].is_open()).collect();
        open.sort_unstable_by_key(|&i| self.ops[i].made);
        open
    }

    /// The open operations, each by how many were made before it.
    pub(crate) fn open_by_making(&self) -> Vec<usize> {
        self.open().into_iter().map(|id| self.ops[id].made).collect()
    }

    /// Whether nobody waits for anything but those who may watch for ever.
    pub(crate) fn is_idle(&self) -> bool {
        self.open().into_iter().all(|id| self.ops[id].background)
    }

    /// Whether a task waits for a write.
    pub(crate) fn writes(&self) -> bool {
        self.ops.iter().filter(|op| op.is_open() && !op.answered && !op.dropped).any(|op| match &op.kind {
            Kind::Request(request) => matches!(request, Request::Write(_) | Request::Create2(_) | Request::Multi(_)),
            Kind::Call(call) => call.outlives_its_caller(),
            kind => matches!(kind, Kind::Effect(_)),
        })
    }

    /// Those that were made first fail first, and whoever waits for them is woken in that order.
    fn fail_requests(&mut self, error: ZkError) {
        for id in self.open() {
            let op = &mut self.ops[id];
            if matches!(op.kind, Kind::Request(_)) && !op.answered {
                op.ends(Obs::Reply(0, Some(Err(error))));
            }
        }
    }

    /// Numbers the operations anew, in the order in which they were made. A count that goes on for ever would be left over on the stack, get
    /// into the padding of a program's values, and make a state of its own of each round of a loop.
    pub(crate) fn count_anew(&mut self) {
        sandbox::simulator(|| {
            let mut order: Vec<usize> = (0..self.ops.len()).collect();
            order.sort_unstable_by_key(|&op| self.ops[op].made);
            order.iter().enumerate().for_each(|(made, &op)| self.ops[op].made = made);
        });
        self.made = self.ops.len();
        self.made_before = self.made;
    }

    /// Whether what is observed was waited for: a program that shares something with others may have gone another way by now.
    pub(crate) fn waits_for(&self, obs: &Obs) -> bool {
        let open = self.open().len();
        obs.places().iter().all(|at| usize::from(*at) < open)
    }

    pub(crate) fn observe(&mut self, obs: &Obs) {
        let open = self.open();
        match obs {
            Obs::Reply(pos, result) => {
                let id = open[*pos as usize];
                self.ops[id].answered = true;
                let Some(result) = result else { return };
                self.answer(id, result);
                self.ops[id].ends(Obs::Reply(0, Some(result.clone())));
                if result.is_ok() && matches!(self.ops[id].kind, Kind::Request(Request::CloseSession)) {
                    // What was sent behind the close is not taken any more.
                    self.fail_requests(ZkError::SessionExpired);
                }
            }
            Obs::Event(positions, kind, path) => {
                self.since = 0;
                for pos in positions {
                    let op = &mut self.ops[open[*pos as usize]];
                    op.watch_matches(Unread::Node(*kind, *path));
                    if let Kind::Watch(Some(table), _) = op.kind {
                        op.spent |= table.is_one_shot();
                    }
                }
            }
            Obs::Session(state) => self.session_changed(*state),
            Obs::Answer(pos, result) => {
                let op = &mut self.ops[open[*pos as usize]];
                op.answered = true;
                if result.is_some() {
                    op.ends(Obs::Answer(0, result.clone()));
                }
            }
            Obs::Ring(version) => self.ring = *version,
            Obs::Unpolled(obs) => self.observe(obs),
            Obs::Fire(pos) | Obs::Choice(pos, _) | Obs::Written(pos, _) => {
                self.ops[open[*pos as usize]].ends(obs.clone());
            }
        }
    }

    /// What a change of the connection does inside the client library.
    pub(crate) fn session_changed(&mut self, state: SessionState) {
        match state {
            SessionState::Disconnected => self.fail_requests(ZkError::ConnectionLoss),
            SessionState::Expired => {
                self.fail_requests(ZkError::SessionExpired);
                self.dead = true;
            }
            SessionState::Connected => {}
        }
        for id in self.open() {
            let op = &mut self.ops[id];
            if matches!(op.kind, Kind::Watch(..)) && !op.dropped && !op.spent {
                op.watch_matches(Unread::Session(state));
                op.spent |= state == SessionState::Expired;
            }
        }
    }

    /// What an answer does inside the client library.
    pub(crate) fn answer(&mut self, id: usize, result: &Result<Response, ZkError>) {
        let Kind::Request(request) = &self.ops[id].kind else {
            return;
        };
        match (request, result) {
            (Request::OpenSession, Ok(Response::Opened(session))) => {
                self.session = *session;
                self.dead = false;
            }
            (Request::CloseSession, Ok(_)) => {
                self.session = 0;
                self.dead = true;
            }
            _ => {}
        }
        if let Some((table, path)) = result.as_ref().ok().and_then(|answer| request.leaves_watch(answer)) {
            let watch = self.issue(Kind::Watch(Some(table), path));
            (self.ops[watch].dropped, self.ops[watch].held) = (self.ops[id].dropped, self.ops[id].held);
            self.ops[id].watch = Some(watch);
        }
    }
}

impl OpState {
    /// Another operation at this place. Keeps the room for events.
    fn begin_anew(&mut self, kind: Kind) {
        self.kind = kind;
        self.ready = None;
        self.waker = None;
        self.watch = None;
        self.unread.clear();
        (self.spent, self.answered, self.dropped) = (false, false, false);
    }

    /// Whether the world or the program still has something to do with it.
    pub(crate) fn is_open(&self) -> bool {
        match self.kind {
            _ if self.unsent => false,
            Kind::Request(_) => !self.answered || (self.ready.is_some() && !self.dropped),
            Kind::Watch(..) => !(self.dropped || self.spent && self.unread.is_empty()),
            // What is sent is sent, whether or not somebody waits for the answer.
            Kind::Effect(_) | Kind::Call(_) => !self.answered || (self.ready.is_some() && !self.dropped),
            _ => !self.dropped && (!self.answered || self.ready.is_some()),
        }
    }

    /// The answer is there.
    pub(crate) fn ends(&mut self, answer: Obs) {
        self.answered = true;
        self.ready = Some(answer);
        self.wake();
    }

    /// The watch is told of something.
    pub(crate) fn watch_matches(&mut self, event: Unread) {
        sandbox::simulator(|| self.unread.push_back(event));
        self.wake();
    }

    fn wake(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    /// The answer, if it is there; otherwise the caller is woken when it comes.
    pub(crate) fn take_or_wait(&mut self, cx: &mut Context<'_>) -> Option<Obs> {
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

    /// How the operation looks in the key of a node.
    pub(crate) fn view(&self, timed: bool) -> OpView {
        match &self.kind {
            Kind::Request(request) if !self.answered => OpView::Request(request.clone(), self.dropped),
            Kind::Call(call) if !self.answered => OpView::Call(call.clone(), self.dropped),
            Kind::Watch(table, path) => OpView::Watch(*table, *path, self.unread.iter().copied().collect()),
            kind => match (&self.ready, kind) {
                (Some(ready), _) => OpView::Ready(ready.clone()),
                (None, Kind::Timer(nanos)) => OpView::Timer(if timed { *nanos } else { 0 }),
                (None, Kind::Work(label)) => OpView::Work(label),
                (None, Kind::Choice(n)) => OpView::Choice(*n),
                (None, Kind::Effect(effect)) => OpView::Effect(*effect),
                (None, _) => OpView::Interrupt,
            },
        }
    }
}
