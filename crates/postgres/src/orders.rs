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

/// A superset of some relations: a Bloom filter of their ids, with one hash function.
#[derive(Clone, Copy, Debug)]
pub struct Relations([u8; Self::BYTES]);

#[allow(dead_code, reason = "each side needs some of these")]
impl Relations {
    const BYTES: usize = 128;
    /// A prime, so that ids with a regular spacing do not collide.
    const BITS: usize = 1021;
    pub const NONE: Self = Self([0; Self::BYTES]);
    pub const ALL: Self = Self([u8::MAX; Self::BYTES]);

    pub fn insert(&mut self, id: u32) {
        let bit = id as usize % Self::BITS;
        self.0[bit / 8] |= 1 << (bit % 8);
    }

    pub fn contains(&self, id: u32) -> bool {
        let bit = id as usize % Self::BITS;
        self.0[bit / 8] & (1 << (bit % 8)) != 0
    }

    pub fn add(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own |= other);
    }
}

impl Default for Relations {
    fn default() -> Self {
        Self::NONE
    }
}

/// What a request has read and written so far, including through views, triggers, functions and foreign keys.
#[derive(Clone, Copy, Debug, Default)]
pub struct Footprint {
    /// The tables that it has opened, other than catalogs.
    pub opened: Relations,
    /// Those in which it has tried to write a row, or whose writes it has committed or aborted.
    pub written: Relations,
    /// Those in which it has tried to lock a row.
    pub locked: Relations,
    /// It has a statement that writes or locks rows, or that calls `nextval`.
    pub may_write: bool,
    /// It may have observed or changed something other than rows and `nextval`. It has called a function that is
    /// volatile or not parallel safe, scanned a sequence, skipped a locked row, aborted a subtransaction, run a utility
    /// command within another statement, changed an object of the schema, or run under SERIALIZABLE.
    pub is_opaque: bool,
}

#[allow(dead_code, reason = "each side needs some of these")]
impl Footprint {
    pub const EMPTY: Self = Self::uniform(Relations::NONE, false);
    /// For a backend that has exited without a report.
    pub const UNKNOWN: Self = Self::uniform(Relations::ALL, true);

    const fn uniform(relations: Relations, flag: bool) -> Self {
        Self { opened: relations, written: relations, locked: relations, may_write: flag, is_opaque: flag }
    }

    /// The tables that it has used in any way.
    pub fn used(&self) -> Relations {
        let mut used = self.opened;
        used.add(&self.written);
        used.add(&self.locked);
        used
    }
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
    /// It has ended a transaction that has an id, or has aborted a part of one.
    pub has_ended_writer: bool,
    pub footprint: Footprint,
    pub escape: Option<Escape>,
}

pub type Frame = [u8; 32];
/// A frame, and then the relations of the footprint.
pub type ReportFrame = [u8; size_of::<Frame>() + 3 * Relations::BYTES];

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
    pub fn encode(self) -> ReportFrame {
        let Footprint { opened, written, locked, may_write, is_opaque } = self.footprint;
        let flags = [
            self.wait as u8,
            self.has_drawn.into(),
            self.has_temporary_schema.into(),
            self.has_skipped.into(),
            self.escape.map_or(0, |escape| escape as u8),
            self.has_ended_writer.into(),
            may_write.into(),
            is_opaque.into(),
        ];
        let frame = encode(flags, [self.deadline.unwrap_or(0), self.deadlock_timeout, self.gap.map_or(-1, i64::from)]);
        [&frame[..], &opened.0, &written.0, &locked.0].concat().try_into().expect("the parts fill the frame")
    }

    pub fn decode(report: &ReportFrame) -> Self {
        use Wait::*;
        let (frame, rest) = report.split_first_chunk().expect("a report starts with a frame");
        let relations = |index: usize| Relations(std::array::from_fn(|at| rest[index * Relations::BYTES + at]));
        let [opened, written, locked] = [0, 1, 2].map(relations);
        Self {
            deadline: Some(number(frame, 0)).filter(|deadline| *deadline != 0),
            deadlock_timeout: number(frame, 1),
            gap: number(frame, 2).try_into().ok(),
            wait: [Request, Write, Lock, Sleep, NextStatement, Commit, Release, AdvisoryLock][usize::from(frame[0])],
            has_drawn: frame[1] != 0,
            has_temporary_schema: frame[2] != 0,
            has_skipped: frame[3] != 0,
            escape: [None, Some(Escape::Connection), Some(Escape::Program)][usize::from(frame[4])],
            has_ended_writer: frame[5] != 0,
            footprint: Footprint { opened, written, locked, may_write: frame[6] != 0, is_opaque: frame[7] != 0 },
        }
    }
}
