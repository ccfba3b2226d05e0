//! Steps, the transitions of a world.

use super::arrival::Arrival;
use super::zookeeper_effects::LATE;
use crate::names::PER_CLIENT;
use crate::zookeeper::ensemble::LEADER;

/// The kind of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum StepKind {
    /// The oldest frame in flight reaches a client's program.
    Deliver,
    /// The server serves a client's oldest request.
    Serve,
    /// A client's timer, `work()` step or choice completes.
    Local,
    /// The input of a `Deliver`, `Answer`, `Receipt` or `Local` step arrives, but polling the client's tasks is
    /// deferred until its next input.
    Unpolled,
    /// A client's call is interrupted.
    Interrupt,
    /// A client's library reconnects.
    Reconnect,
    /// A client learns immediately that its session has expired. This occurs only if calls are atomic steps.
    Notice,
    /// A client's connection breaks.
    Cut,
    /// A client's process crashes.
    Crash,
    /// A client's process restarts.
    Restart,
    /// The server marks a session as closing. This is an injected fault.
    Expire,
    /// The server marks a session as closing because no client keeps it alive.
    Lapse,
    /// The server applies the end of a session.
    Apply,
    /// The server deletes an empty container.
    Sweep,
    /// The resource accepts or rejects a client's write.
    Write,
    /// The resource's delayed reply reaches a client's program.
    Receipt,
    /// A client's library expires its session by its own clock.
    GiveUp,
    /// A client asks a follower to revalidate its session, and disconnects before the reply.
    Ask,
    /// The leader accepts a request that a follower has forwarded.
    Accept,
    /// A follower applies a commit.
    Commit,
    /// A new leader is elected, or a standalone server restarts.
    Elect,
    /// A follower drops out and resynchronises with the leader.
    Resync,
    /// A store executes a client's call, or one step of it.
    Call,
    /// A store's reply reaches a client's program.
    Answer,
    /// A client gets no reply, because its call is lost or delayed, or the reply is lost.
    NoAnswer,
    /// A client's call arrives twice.
    Duplicate,
    /// A client learns which nodes the hash table has.
    Ring,
    /// A store takes an internal step.
    Store,
    /// A fault is injected into a store.
    StoreFault,
}

/// One atomic transition of a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Step {
    /// The kind of step.
    pub kind: StepKind,
    /// The client's slot. If [only servers are involved](StepKind::is_of_servers), the index of the follower or
    /// container.
    pub slot: u8,
    /// The argument, which depends on the kind. For an operation or a call, the low byte is its index and the high byte
    /// is the chosen value. Otherwise it identifies the session, the server, the ring, or the store's internal step.
    /// A step on a connection to ZooKeeper has the index of that connection in bits 8 to 11.
    pub arg: u16,
}

/// Bits of `arg` that select the variant, or *way*, of a step.
const WAY: u16 = 3 << FIRST_OF_WAY;
const FIRST_OF_WAY: u32 = 14;

/// Bits of `arg` that hold the index of a connection to ZooKeeper.
const CONNECTION: u16 = 15 << FIRST_OF_CONNECTION;
const FIRST_OF_CONNECTION: u32 = 8;

/// Bit of `arg` that marks a `Local` step as the end of a `work()`.
const WORK: u16 = 1 << 15;
/// The low byte of the fairness class of those steps. The high byte of a class is the slot.
pub(super) const OF_WORK: u16 = 12;
/// The first classes of calls to stores and of their replies, to which the index of the call is added.
const OF_CALLS: u16 = 32;
const OF_ANSWERS: u16 = 64;
/// The first classes of writes to the resource and of their replies, to which the position of the write is added.
const OF_WRITES: u16 = 96;
const OF_RECEIPTS: u16 = 128;
/// The first classes of further connections to ZooKeeper, to which the index of the connection is added.
const OF_FURTHER_DELIVERIES: u16 = 160;
const OF_FURTHER_REQUESTS: u16 = 176;
const OF_FURTHER_RECONNECTS: u16 = 192;

impl Step {
    /// The step in which the `work()` at this position ends.
    pub(super) fn work(slot: usize, pos: u8) -> Self {
        Self::new(StepKind::Local, slot, u16::from(pos) | WORK)
    }

    #[inline]
    pub(super) fn new(kind: StepKind, slot: usize, arg: u16) -> Self {
        Self { kind, slot: slot as u8, arg }
    }

    /// Returns this step on the client's connection to ZooKeeper with this index.
    #[inline]
    pub(super) fn on(self, connection: u8) -> Self {
        Self { arg: self.arg | u16::from(connection) << FIRST_OF_CONNECTION, ..self }
    }

    /// Whether the step concerns one of its client's connections to ZooKeeper.
    pub(super) fn is_on_connection(self) -> bool {
        use StepKind::{Ask, Cut, Deliver, GiveUp, Notice, Reconnect, Serve};
        matches!(self.kind, Deliver | Serve | Reconnect | Notice | Cut | GiveUp | Ask)
    }

    /// The index of the client's connection to ZooKeeper that the step concerns, or 0 if it concerns none.
    #[doc(hidden)]
    #[inline]
    pub fn connection(self) -> u8 {
        if self.is_on_connection() { ((self.arg & CONNECTION) >> FIRST_OF_CONNECTION) as u8 } else { 0 }
    }

    /// Returns another variant of this step. Its meaning depends on the kind:
    ///
    /// - a list of children, or the nodes of an ending session, are in another order;
    /// - a reconnect succeeds only at the second attempt, and the queued requests fail with the first;
    /// - the resource's reply is delayed;
    /// - a store makes another choice, such as a low id for a new document, or listing a set in reverse.
    pub(super) fn in_way(self, way: u8) -> Self {
        Self { arg: self.arg | u16::from(way) << self.way_shift(), ..self }
    }

    /// The first bit of the way in `arg`. A call needs only the low byte for itself.
    fn way_shift(self) -> u32 {
        if self.kind == StepKind::Call { u8::BITS } else { FIRST_OF_WAY }
    }

    /// The variant of the step. The usual one is 0.
    #[inline]
    pub(super) fn way(self) -> u8 {
        use StepKind::{Accept, Apply, Call, Commit, Expire, Lapse, Reconnect, Serve, Write};
        let has_several =
            matches!(self.kind, Serve | Reconnect | Accept | Commit | Apply | Expire | Lapse | Write | Call);
        if has_several { (self.arg >> self.way_shift()) as u8 } else { 0 }
    }

    /// Whether this is an unusual variant of a step. Simulations in virtual time do not take those.
    pub fn is_unusual(self) -> bool {
        self.kind == StepKind::Unpolled || self.way() > 0
    }

    /// The step that delivers this input and defers the poll.
    pub(super) fn unpolled(slot: usize, what: Arrival) -> Self {
        let arg = match what {
            Arrival::End(at) => at.into(),
            Arrival::Answer(at) => 1 << 8 | u16::from(at),
            Arrival::Frame => 2 << 8,
            Arrival::Receipt(at) => 3 << 8 | u16::from(at),
        };
        Self::new(StepKind::Unpolled, slot, arg)
    }

    /// The step that delivers this input and polls the client.
    pub(super) fn arrival(slot: usize, what: Arrival) -> Self {
        match what {
            Arrival::End(at) => Self::new(StepKind::Local, slot, at.into()),
            Arrival::Answer(at) => Self::new(StepKind::Answer, slot, at.into()),
            Arrival::Receipt(at) => Self::new(StepKind::Receipt, slot, at.into()),
            Arrival::Frame => Self::new(StepKind::Deliver, slot, 0),
        }
    }

    /// The input that an `Unpolled` step delivers.
    pub(super) fn arrives(self) -> Arrival {
        let at = (self.arg & 0xFF) as u8;
        match self.arg >> 8 {
            0 => Arrival::End(at),
            1 => Arrival::Answer(at),
            2 => Arrival::Frame,
            _ => Arrival::Receipt(at),
        }
    }

    /// The usual variant of the step.
    #[inline]
    pub(super) fn usual_way(self) -> Self {
        if self.kind == StepKind::Unpolled {
            return Self::arrival(self.slot.into(), self.arrives());
        }
        if self.way() > 0 { Self { arg: self.arg & !(u16::MAX << self.way_shift()), ..self } } else { self }
    }

    /// Whether the step is a fault. Fairness never forces a fault to happen.
    #[inline]
    pub fn is_fault(self) -> bool {
        matches!(
            self.kind,
            StepKind::Interrupt
                | StepKind::Cut
                | StepKind::Crash
                | StepKind::Restart
                | StepKind::Expire
                | StepKind::Sweep
                | StepKind::GiveUp
                | StepKind::Ask
                | StepKind::Elect
                | StepKind::Resync
                | StepKind::NoAnswer
                | StepKind::Duplicate
                | StepKind::StoreFault
        )
    }

    /// The slot of the client that the step involves, if any.
    #[inline]
    pub fn client(self) -> Option<usize> {
        (!self.kind.is_of_servers()).then_some(usize::from(self.slot))
    }

    /// Translates the step to a world without the client at slot `gone`, in which the later clients have moved up by
    /// one.
    pub fn client_moved(self, gone: usize) -> Self {
        let behind = self.client().is_some_and(|slot| slot > gone);
        let sessions = matches!(self.kind, StepKind::Expire | StepKind::Lapse | StepKind::Apply);
        if matches!(self.kind, StepKind::Elect | StepKind::Resync) {
            let below = (1u16 << gone) - 1;
            return Self { arg: self.arg & below | self.arg >> 1 & !below, ..self };
        }
        Self {
            slot: self.slot - u8::from(behind),
            arg: if behind && sessions { self.arg - PER_CLIENT } else { self.arg },
            ..self
        }
    }

    /// The step's class for weak fairness: if a class stays enabled forever, one of its steps must be taken.
    pub fn fair_class(self) -> Option<u16> {
        let (is_further, connection) = (self.arg & CONNECTION != 0, (self.arg & CONNECTION) >> FIRST_OF_CONNECTION);
        let class = match self.kind {
            StepKind::Deliver if is_further => OF_FURTHER_DELIVERIES | connection,
            StepKind::Serve if is_further => OF_FURTHER_REQUESTS | connection,
            StepKind::Reconnect | StepKind::Notice if is_further => OF_FURTHER_RECONNECTS | connection,
            StepKind::Deliver => 0,
            StepKind::Serve => 1,
            // Work has its own class, so that a recurring timer cannot starve it. See also `World::takes`.
            StepKind::Local if self.arg & WORK != 0 => OF_WORK,
            StepKind::Local => 2,
            StepKind::Reconnect | StepKind::Notice => 3,
            StepKind::Apply | StepKind::Lapse => 4,
            StepKind::Write => OF_WRITES | (self.arg & !WAY).min(31),
            StepKind::Receipt => OF_RECEIPTS | self.arg.min(31),
            // A standalone server may never read a write whose connection has closed, so that step has no class.
            StepKind::Accept if self.slot != LEADER => 6,
            StepKind::Commit => 7,
            // Each call has its own class, so that the client's other calls cannot starve it.
            StepKind::Call if (self.arg as u8) < LATE => OF_CALLS | (self.arg & 0xFF).min(31),
            StepKind::Answer => OF_ANSWERS | self.arg.min(31),
            StepKind::Ring => 10,
            StepKind::Store => 11,
            _ => return None,
        };
        Some(u16::from(self.slot) << 8 | class)
    }
}

impl StepKind {
    /// Whether the step involves only servers, so that its `slot` is not that of a client.
    #[inline]
    pub fn is_of_servers(self) -> bool {
        matches!(
            self,
            Self::Sweep | Self::Accept | Self::Commit | Self::Elect | Self::Resync | Self::Store | Self::StoreFault
        )
    }
}
