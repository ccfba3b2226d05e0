//! A naive search of a [`Case`], which shares no code with the checker. Every start, `work()` and pause can end at
//! every tick, and a pause can begin in every state. Each time is a countdown, so the state space is finite.

use std::collections::HashSet;

use super::program::{Case, Op, Server};

const MAX_CLIENTS: usize = 3;
/// A length or a count without a bound.
pub const UNLIMITED: u8 = u8::MAX;

/// The runs that are searched. Lengths are ticks.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The length of the one pause, if there may be one.
    pub pause: Option<u8>,
    pub work: u8,
    /// Only a pause lets `work()` outlast its client's key in Redis.
    pub work_ends_with_lease: bool,
    pub start_window: u8,
    /// A late client starts before the others have ended.
    pub starts_while_running: bool,
    /// How many clients start late, and how many `work()` steps take time.
    pub long_waits: u8,
    /// How often a client goes on: at its start, and after a reply, a timer or `work()`.
    pub steps: u8,
    /// The last tick of a run.
    pub horizon: u64,
}

impl Bounds {
    fn stated(case: &Case) -> Self {
        Self {
            pause: Some(case.longest_pause),
            work: case.longest_work,
            work_ends_with_lease: false,
            start_window: case.start_window,
            starts_while_running: false,
            long_waits: UNLIMITED,
            steps: UNLIMITED,
            horizon: u64::MAX,
        }
    }
}

/// When a lease of n ticks ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Ties {
    /// After everything else in its last tick. Every run is then a real one.
    Survive,
    /// At any point of its last tick. Every real run, with times between ticks too, then has an equivalent here
    /// (Henzinger, Manna and Pnueli 1992, "What good are digital clocks?").
    EitherWay,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Phase {
    /// The client starts within so many ticks.
    Unstarted(u8),
    /// It goes on within so many. The work is long once it has taken time.
    Working {
        left: u8,
        is_long: bool,
    },
    /// It goes on after exactly so many.
    Asleep(u8),
    Sent,
    /// `None`: the session has expired.
    Replied(Option<bool>),
    Ended,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Session {
    None,
    Alive(u8),
    Expired,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Client {
    /// The index of the next operation, or of the request in flight.
    at: usize,
    retries: u8,
    /// How often it may still go on.
    steps: u8,
    phase: Phase,
    holds: bool,
    session: Session,
    /// The ticks that its pause may still last.
    pause: Option<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct State {
    clients: [Client; MAX_CLIENTS],
    owner: Option<usize>,
    /// Of the Redis key.
    ttl: Option<u8>,
    may_pause: bool,
    /// How many more `work()` steps may take time.
    long_works: u8,
}

/// Whether two clients can believe at once that they hold the lock, within the bounds that the case states.
pub fn has_two_holders(case: &Case, ties: Ties) -> bool {
    has_two_holders_within(case, &Bounds::stated(case), ties)
}

pub fn has_two_holders_within(case: &Case, bounds: &Bounds, ties: Ties) -> bool {
    let mut open: Vec<_> = (0..case.clients.len()).map(|first| State::initial(case, bounds, first)).collect();
    let mut seen = HashSet::new();
    // Each state is first met at its earliest time, so the time need not be part of it.
    for _ in 0..=bounds.horizon {
        let mut later = Vec::new();
        while let Some(state) = open.pop() {
            if state.clients.iter().filter(|client| client.holds).count() > 1 {
                return true;
            }
            if seen.insert(state) {
                later.extend(state.tick(bounds));
                for who in 0..case.clients.len() {
                    let steps = [state.run(case, bounds, who), state.serve(case, who), state.pause(bounds, who)];
                    open.extend(steps.into_iter().flatten());
                    open.extend(
                        state.expire(who).filter(|_| ties == Ties::EitherWay && !state.must_end_work(bounds, who)),
                    );
                }
            }
        }
        if later.is_empty() {
            break;
        }
        open = later;
    }
    false
}

/// `None` if nothing is left.
fn spend(left: u8) -> Option<u8> {
    if left == UNLIMITED { Some(left) } else { left.checked_sub(1) }
}

impl State {
    fn initial(case: &Case, bounds: &Bounds, first: usize) -> Self {
        let clients = std::array::from_fn(|who| {
            let window = if who == first { 0 } else { bounds.start_window };
            let phase = if who < case.clients.len() { Phase::Unstarted(window) } else { Phase::Ended };
            Client { at: 0, retries: 0, steps: bounds.steps, phase, holds: false, session: Session::None, pause: None }
        });
        Self { clients, owner: None, ttl: None, may_pause: bounds.pause.is_some(), long_works: bounds.long_waits }
    }

    fn tick(mut self, bounds: &Bounds) -> Option<Self> {
        let late = self.clients.iter().filter(|client| matches!(client.phase, Phase::Unstarted(_))).count();
        let is_anyone_running = self.clients.iter().any(|it| !matches!(it.phase, Phase::Unstarted(_) | Phase::Ended));
        if late > bounds.long_waits.into() || late > 0 && bounds.starts_while_running && !is_anyone_running {
            return None;
        }
        if self.owner.is_some_and(|who| self.must_end_work(bounds, who)) {
            return None;
        }
        self = (0..MAX_CLIENTS).fold(self, |state, who| state.expire(who).unwrap_or(state));
        self.ttl = self.ttl.map(|left| left - 1);
        for client in &mut self.clients {
            let is_paused = client.pause.is_some();
            let count_down = |left: u8| spend(left).or(is_paused.then_some(0));
            client.phase = match client.phase {
                Phase::Unstarted(left) => Phase::Unstarted(count_down(left)?),
                Phase::Working { left, is_long } if is_paused => Phase::Working { left: count_down(left)?, is_long },
                Phase::Working { left, is_long } => {
                    self.long_works = if is_long { self.long_works } else { spend(self.long_works)? };
                    Phase::Working { left: count_down(left)?, is_long: true }
                }
                Phase::Asleep(left) => Phase::Asleep(count_down(left)?),
                Phase::Sent | Phase::Replied(_) if !is_paused => return None,
                phase => phase,
            };
            if let Some(left) = client.pause {
                client.pause = Some(spend(left)?);
            }
            if let Session::Alive(left) = client.session {
                client.session = Session::Alive(left - 1);
            }
        }
        Some(self)
    }

    /// Whether the client works in the last tick of its key, which has to wait for it.
    fn must_end_work(&self, bounds: &Bounds, who: usize) -> bool {
        let is_working = matches!(self.clients[who], Client { phase: Phase::Working { .. }, pause: None, .. });
        bounds.work_ends_with_lease && is_working && self.owner == Some(who) && self.ttl == Some(0)
    }

    /// Ends the client's lease, if this is its last tick.
    fn expire(mut self, who: usize) -> Option<Self> {
        if self.clients[who].session == Session::Alive(0) {
            self.clients[who].session = Session::Expired;
        } else if self.owner == Some(who) && self.ttl == Some(0) {
            self.ttl = None;
        } else {
            return None;
        }
        self.owner = self.owner.filter(|owner| *owner != who);
        Some(self)
    }

    /// Begins or ends the client's pause.
    fn pause(mut self, bounds: &Bounds, who: usize) -> Option<Self> {
        let client = &mut self.clients[who];
        if client.pause.take().is_none() {
            let is_running = !matches!(client.phase, Phase::Unstarted(_) | Phase::Ended);
            client.pause = Some(bounds.pause.filter(|_| self.may_pause && is_running)?);
            self.may_pause = false;
        }
        Some(self)
    }

    fn serve(mut self, case: &Case, who: usize) -> Option<Self> {
        let (client, lease) = (&mut self.clients[who], case.clients[who].lease);
        if client.phase != Phase::Sent {
            return None;
        }
        if client.session == Session::Expired {
            client.phase = Phase::Replied(None);
            return Some(self);
        }
        let is_redis = case.server == Server::Redis;
        if !is_redis {
            client.session = Session::Alive(lease);
        }
        let succeeds = match case.clients[who].ops[client.at] {
            Op::Acquire { .. } if self.owner.is_none() => {
                (self.owner, self.ttl) = (Some(who), is_redis.then_some(lease));
                true
            }
            Op::Check if is_redis => self.owner == Some(who),
            Op::Check => self.owner.is_some(),
            Op::Renew if is_redis => {
                self.ttl = self.ttl.map(|_| lease);
                self.ttl.is_some()
            }
            Op::Read | Op::Renew => true,
            Op::Release => {
                (self.owner, self.ttl) = (None, None);
                true
            }
            _ => false,
        };
        client.phase = Phase::Replied(Some(succeeds));
        Some(self)
    }

    /// Runs the client until it waits again.
    fn run(mut self, case: &Case, bounds: &Bounds, who: usize) -> Option<Self> {
        let (client, ops) = (&mut self.clients[who], &case.clients[who].ops);
        client.steps = spend(client.steps)?;
        match (client.phase, ops.get(client.at)) {
            _ if client.pause.is_some() => return None,
            (Phase::Unstarted(_) | Phase::Working { .. } | Phase::Asleep(0), _) => {}
            (Phase::Replied(Some(true)), op) => {
                client.holds |= matches!(op, Some(Op::Acquire { .. }));
                client.at += 1;
            }
            (Phase::Replied(Some(false)), Some(&Op::Acquire { retries, backoff })) if client.retries < retries => {
                (client.retries, client.phase) = (client.retries + 1, Phase::Asleep(backoff));
                return Some(self);
            }
            (Phase::Replied(_), _) => client.at = ops.len(),
            _ => return None,
        }
        let next = ops.get(client.at);
        client.holds &= !matches!(next, None | Some(Op::Release));
        client.at += usize::from(matches!(next, Some(Op::Sleep(_) | Op::Work)));
        client.phase = match next {
            None => Phase::Ended,
            Some(Op::Sleep(length)) => Phase::Asleep(*length),
            Some(Op::Work) => Phase::Working { left: bounds.work, is_long: false },
            Some(_) => Phase::Sent,
        };
        Some(self)
    }
}
