//! The steps of a world with a clock.

use crate::runner::Reordering;
use crate::world::{Step, StepKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClockEvent {
    /// Time passes until the next busy instant.
    Advance,
    /// The store's deadline with this index is reached.
    Expire(u16),
    /// The client does not start with the others.
    Hold,
    Start,
    /// The client's wall clock gets the selection's skew with this index.
    Skew(u8),
    Pause,
    Resume,
    /// The client handles its next observation in the order with this index.
    Reorder(u8),
}

impl ClockEvent {
    pub fn reordering(index: u8) -> Reordering {
        Reordering::ALL[usize::from(index)]
    }

    /// The step. `slot` is ignored for an event that concerns no client.
    pub fn step(self, slot: usize) -> TimedStep {
        TimedStep::Clock { event: self, slot: slot as u8 }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimedStep {
    /// A step that a world without a clock has too.
    Untimed(Step),
    Clock {
        event: ClockEvent,
        slot: u8,
    },
}

impl TimedStep {
    pub fn event(self) -> Option<ClockEvent> {
        if let Self::Clock { event, .. } = self { Some(event) } else { None }
    }

    pub fn untimed(self) -> Option<Step> {
        if let Self::Untimed(step) = self { Some(step) } else { None }
    }

    /// The untimed step, if it is of this kind.
    pub fn of_kind(self, kind: StepKind) -> Option<Step> {
        self.untimed().filter(|step| step.kind == kind)
    }

    /// The slot of the client that the step involves, if any.
    pub fn client(self) -> Option<usize> {
        match self {
            Self::Untimed(step) => step.client(),
            Self::Clock { event: ClockEvent::Advance | ClockEvent::Expire(_), .. } => None,
            Self::Clock { slot, .. } => Some(slot.into()),
        }
    }
}
