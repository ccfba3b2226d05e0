//! A naive search of a [`Case`], which shares no code with the checker. Every start, `work()` and pause can end at
//! every tick, and a pause can begin in every state. Each time is a countdown, so the state space is finite.

use std::collections::HashSet;

use super::program::{Case, Op, Server};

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
    /// The client goes on to its next operation within so many ticks.
    Free(u8),
    /// It does so after exactly so many.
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
    phase: Phase,
    holds: bool,
    session: Session,
    /// The ticks that its pause may still last.
    pause: Option<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct State {
    clients: [Client; 2],
    owner: Option<usize>,
    /// Of the Redis key.
    ttl: Option<u8>,
    has_paused: bool,
}

/// Whether two clients can believe at once that they hold the lock.
pub fn has_two_holders(case: &Case, ties: Ties) -> bool {
    let client = |window| Client {
        at: 0,
        retries: 0,
        phase: Phase::Free(window),
        holds: false,
        session: Session::None,
        pause: None,
    };
    let start = |windows: [u8; 2]| State { clients: windows.map(client), owner: None, ttl: None, has_paused: false };
    let mut open = vec![start([0, case.start_window]), start([case.start_window, 0])];
    let mut seen = HashSet::new();
    while let Some(state) = open.pop() {
        if state.clients.iter().all(|client| client.holds) {
            return true;
        }
        if seen.insert(state) {
            open.extend(state.tick());
            for who in 0..2 {
                open.extend(
                    [state.run(case, who), state.serve(case, who), state.pause(case, who)].into_iter().flatten(),
                );
                open.extend(state.expire(who).filter(|_| ties == Ties::EitherWay));
            }
        }
    }
    false
}

impl State {
    fn tick(mut self) -> Option<Self> {
        self = (0..2).fold(self, |state, who| state.expire(who).unwrap_or(state));
        self.ttl = self.ttl.map(|left| left - 1);
        for client in &mut self.clients {
            let is_paused = client.pause.is_some();
            let count_down = |left: u8| left.checked_sub(1).or(is_paused.then_some(0));
            client.phase = match client.phase {
                Phase::Free(left) => Phase::Free(count_down(left)?),
                Phase::Asleep(left) => Phase::Asleep(count_down(left)?),
                Phase::Sent | Phase::Replied(_) if !is_paused => return None,
                phase => phase,
            };
            if let Some(left) = client.pause {
                client.pause = Some(left.checked_sub(1)?);
            }
            if let Session::Alive(left) = client.session {
                client.session = Session::Alive(left - 1);
            }
        }
        Some(self)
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
    fn pause(mut self, case: &Case, who: usize) -> Option<Self> {
        if self.clients[who].pause.take().is_none() {
            self.clients[who].pause = (!self.has_paused).then_some(case.longest_pause);
            self.clients[who].pause?;
            self.has_paused = true;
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
            Op::Renew => true,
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
    fn run(mut self, case: &Case, who: usize) -> Option<Self> {
        let (client, ops) = (&mut self.clients[who], &case.clients[who].ops);
        match (client.phase, ops.get(client.at)) {
            _ if client.pause.is_some() => return None,
            (Phase::Free(_) | Phase::Asleep(0), _) => {}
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
            Some(Op::Work) => Phase::Free(case.longest_work),
            Some(_) => Phase::Sent,
        };
        Some(self)
    }
}
