//! The steps that the clock adds. `StepKind` is exhaustive and released, so they use arguments that no other step has.

use crate::runner::Reordering;
use crate::world::{Step, StepKind};

/// No operation has this index, and no server this number.
const MARK: u8 = u8::MAX;
const EXPIRY: u8 = MARK - 1;
const FIRST_REORDERING: u8 = 8;
const FIRST_SKEW: u8 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::world) enum ClockEvent {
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
    pub fn step(self, slot: usize) -> Step {
        let local = |code: u8| Step::new(StepKind::Local, slot, u16::from_le_bytes([MARK, code]));
        match self {
            Self::Advance => Step::new(StepKind::Store, MARK.into(), 0),
            Self::Expire(index) => Step::new(StepKind::Store, EXPIRY.into(), index),
            Self::Pause => Step::new(StepKind::Interrupt, slot, MARK.into()),
            Self::Hold => local(0),
            Self::Start => local(1),
            Self::Resume => local(2),
            Self::Reorder(index) => local(FIRST_REORDERING + index),
            Self::Skew(index) => local(FIRST_SKEW + index),
        }
    }

    pub fn of(step: Step) -> Option<Self> {
        Some(match (step.kind, step.slot, step.arg.to_le_bytes()) {
            (StepKind::Store, MARK, _) => Self::Advance,
            (StepKind::Store, EXPIRY, _) => Self::Expire(step.arg),
            (StepKind::Interrupt, _, [MARK, _]) => Self::Pause,
            (StepKind::Local, _, [MARK, 0]) => Self::Hold,
            (StepKind::Local, _, [MARK, 1]) => Self::Start,
            (StepKind::Local, _, [MARK, 2]) => Self::Resume,
            (StepKind::Local, _, [MARK, code @ FIRST_SKEW..=u8::MAX]) => Self::Skew(code - FIRST_SKEW),
            (StepKind::Local, _, [MARK, code]) => Self::Reorder(code - FIRST_REORDERING),
            _ => return None,
        })
    }
}

#[doc(hidden)]
impl Step {
    /// Whether time passes in this step.
    pub fn passes_time(self) -> bool {
        ClockEvent::of(self) == Some(ClockEvent::Advance)
    }

    /// Whether a client stops running in this step, until it resumes.
    pub fn is_pause(self) -> bool {
        ClockEvent::of(self) == Some(ClockEvent::Pause)
    }

    /// Whether a paused client runs again after this step.
    pub fn is_resumption(self) -> bool {
        ClockEvent::of(self) == Some(ClockEvent::Resume)
    }

    /// Whether the clock adds this step.
    pub fn is_of_clock(self) -> bool {
        ClockEvent::of(self).is_some()
    }
}
