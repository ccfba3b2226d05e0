//! The steps of the clock as [`Step`]s. They use arguments that no other step has.

use crate::world::clock::{ClockEvent, TimedStep};
use crate::world::{Step, StepKind};

/// No operation has this index, and no server this number.
const MARK: u8 = u8::MAX;
const EXPIRY: u8 = MARK - 1;
const FIRST_REORDERING: u8 = 8;
const FIRST_SKEW: u8 = 16;

impl From<TimedStep> for Step {
    fn from(step: TimedStep) -> Self {
        let (event, slot) = match step {
            TimedStep::Untimed(step) => return step,
            TimedStep::Clock { event, slot } => (event, slot),
        };
        let local = |code: u8| Self { kind: StepKind::Local, slot, arg: u16::from_le_bytes([MARK, code]) };
        match event {
            ClockEvent::Advance => Self { kind: StepKind::Store, slot: MARK, arg: 0 },
            ClockEvent::Expire(index) => Self { kind: StepKind::Store, slot: EXPIRY, arg: index },
            ClockEvent::Pause => Self { kind: StepKind::Interrupt, slot, arg: MARK.into() },
            ClockEvent::Hold => local(0),
            ClockEvent::Start => local(1),
            ClockEvent::Resume => local(2),
            ClockEvent::Reorder(index) => local(FIRST_REORDERING + index),
            ClockEvent::Skew(index) => local(FIRST_SKEW + index),
        }
    }
}

impl From<Step> for TimedStep {
    fn from(step: Step) -> Self {
        let event = match (step.kind, step.slot, step.arg.to_le_bytes()) {
            (StepKind::Store, MARK, _) => ClockEvent::Advance,
            (StepKind::Store, EXPIRY, _) => ClockEvent::Expire(step.arg),
            (StepKind::Interrupt, _, [MARK, _]) => ClockEvent::Pause,
            (StepKind::Local, _, [MARK, 0]) => ClockEvent::Hold,
            (StepKind::Local, _, [MARK, 1]) => ClockEvent::Start,
            (StepKind::Local, _, [MARK, 2]) => ClockEvent::Resume,
            (StepKind::Local, _, [MARK, code @ FIRST_SKEW..=u8::MAX]) => ClockEvent::Skew(code - FIRST_SKEW),
            (StepKind::Local, _, [MARK, code]) => ClockEvent::Reorder(code - FIRST_REORDERING),
            _ => return Self::Untimed(step),
        };
        event.step(step.client().unwrap_or(0))
    }
}

#[doc(hidden)]
impl Step {
    /// Whether time passes in this step.
    pub fn passes_time(self) -> bool {
        TimedStep::from(self).event() == Some(ClockEvent::Advance)
    }

    /// Whether a client stops running in this step, until it resumes.
    pub fn is_pause(self) -> bool {
        TimedStep::from(self).event() == Some(ClockEvent::Pause)
    }

    /// Whether a paused client runs again after this step.
    pub fn is_resumption(self) -> bool {
        TimedStep::from(self).event() == Some(ClockEvent::Resume)
    }

    /// Whether the clock adds this step.
    pub fn is_of_clock(self) -> bool {
        TimedStep::from(self).event().is_some()
    }
}
