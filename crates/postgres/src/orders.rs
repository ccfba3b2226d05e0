//! The messages between the checker and the library in a backend. Both compile this file.

/// The startup parameter that puts a backend under the checker's control.
pub const ADOPT: &std::ffi::CStr = c"overtake.gate";
/// The socket to which such a backend connects. It is beside the data directory.
pub const SOCKET: &str = "gate";

/// Why a backend goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// A new request has arrived.
    Send,
    Resume,
    CheckDeadlock,
    FireTimers,
    Cancel,
    /// Like `Send`, for a request that ends the session.
    Reset,
}

/// Why a backend is parked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Wait {
    Request,
    /// Its socket is full.
    Write,
    Lock,
    Sleep,
    /// A statement has ended, and the request has another.
    NextStatement,
    /// A statement has written, and the same request commits that.
    Commit,
    /// A transaction has ended or a subtransaction has aborted, and the request goes on.
    Release,
    /// A statement is about to take an advisory lock, or has just taken or released one.
    AdvisoryLock,
}

/// How a backend has tried to reach beyond its server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Escape {
    Connection = 1,
    Program,
}

/// Lets a backend run until it waits.
#[derive(Clone, Copy, Debug)]
pub struct Order {
    pub action: Action,
    /// The Unix time in microseconds.
    pub now: i64,
    /// Restarts the random numbers. `None` continues a step.
    pub seed: Option<u32>,
    /// The point of the step at which to park, which is its [gap](Report::gap).
    pub yields_at: Option<u32>,
    /// Whether to park between a statement that has written and its commit.
    pub defers_commit: bool,
    /// A part of the request did not fit into the socket.
    pub is_partial: bool,
}

/// What a backend says when it parks. The flags cover the whole step.
#[derive(Clone, Copy, Debug)]
pub struct Report {
    pub wait: Wait,
    /// When its next timer is due, or its sleep ends.
    pub deadline: Option<i64>,
    /// Its `deadlock_timeout` in milliseconds.
    pub deadlock_timeout: i64,
    pub has_drawn: bool,
    /// The number of the first point at which other sessions could have come between.
    pub gap: Option<u32>,
    pub has_temporary_schema: bool,
    /// It has passed over a locked row.
    pub has_skipped: bool,
    pub escape: Option<Escape>,
}

pub type Frame = [u8; 32];

fn encode(flags: [u8; 8], numbers: [i64; 3]) -> Frame {
    let parts = [flags, numbers[0].to_le_bytes(), numbers[1].to_le_bytes(), numbers[2].to_le_bytes()];
    std::array::from_fn(|at| parts[at / 8][at % 8])
}

fn number(frame: &Frame, index: usize) -> i64 {
    i64::from_le_bytes(std::array::from_fn(|at| frame[8 + 8 * index + at]))
}

#[allow(dead_code, reason = "each side needs one direction")]
impl Order {
    pub fn encode(self) -> Frame {
        let flags = [self.action as u8, self.is_partial.into(), self.defers_commit.into(), 0, 0, 0, 0, 0];
        encode(flags, [self.now, self.seed.map_or(-1, i64::from), self.yields_at.map_or(-1, i64::from)])
    }

    pub fn decode(frame: &Frame) -> Self {
        use Action::*;
        Self {
            action: [Send, Resume, CheckDeadlock, FireTimers, Cancel, Reset][usize::from(frame[0])],
            now: number(frame, 0),
            seed: number(frame, 1).try_into().ok(),
            yields_at: number(frame, 2).try_into().ok(),
            is_partial: frame[1] != 0,
            defers_commit: frame[2] != 0,
        }
    }
}

#[allow(dead_code, reason = "each side needs one direction")]
impl Report {
    pub fn encode(self) -> Frame {
        let [drawn, temporary, skipped] = [self.has_drawn, self.has_temporary_schema, self.has_skipped].map(u8::from);
        encode(
            [self.wait as u8, drawn, temporary, skipped, self.escape.map_or(0, |escape| escape as u8), 0, 0, 0],
            [self.deadline.unwrap_or(0), self.deadlock_timeout, self.gap.map_or(-1, i64::from)],
        )
    }

    pub fn decode(frame: &Frame) -> Self {
        use Wait::*;
        Self {
            wait: [Request, Write, Lock, Sleep, NextStatement, Commit, Release, AdvisoryLock][usize::from(frame[0])],
            deadline: Some(number(frame, 0)).filter(|deadline| *deadline != 0),
            deadlock_timeout: number(frame, 1),
            gap: number(frame, 2).try_into().ok(),
            has_drawn: frame[1] != 0,
            has_temporary_schema: frame[2] != 0,
            has_skipped: frame[3] != 0,
            escape: [None, Some(Escape::Connection), Some(Escape::Program)][usize::from(frame[4])],
        }
    }
}
