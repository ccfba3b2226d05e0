//! Attributes the histories of the tree to what has made it branch, for the advice on a check that is too expensive.

use super::Launch;
use crate::program::Observation;
use crate::runner::Input;

/// Why a history differs from another, apart from the replies that other clients cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Branching {
    /// The client reads the wall clock, and starts at another time.
    Start,
    /// It sees a lost reply, a lost connection or an expired session.
    Fault,
    /// An input comes at another time, or a timer fires first.
    Time,
    /// Its concurrent requests are answered in another order.
    OwnOrder,
    /// Its threads or tasks run in another order.
    Reordering,
}

impl Branching {
    const ALL: [Self; 5] = [Self::Start, Self::Fault, Self::Time, Self::OwnOrder, Self::Reordering];
}

/// The causes along a history.
#[derive(Clone, Copy, Default)]
pub(super) struct Causes(u8);

/// What tells the children of a vertex apart.
#[derive(Clone, Copy)]
pub(super) struct Child {
    at: u64,
    is_timer: bool,
    /// The index of the request that is answered.
    request: Option<u8>,
}

impl Child {
    pub fn of(input: &Input) -> Self {
        let request = match input.obs {
            Some(Observation::Answer(at, _) | Observation::Reply(at, _)) => Some(at),
            _ => None,
        };
        Self { at: input.at, is_timer: matches!(input.obs, Some(Observation::Fire(_))), request }
    }
}

impl Causes {
    pub fn at_start(launch: Launch) -> Self {
        Self::default().with(Branching::Start, launch.wall_offset != 0).with(Branching::Fault, launch.born > 1)
    }

    /// The causes after an input. `sibling` is the first child of the same vertex, unless this is that one.
    pub fn then(self, input: &Input, sibling: Option<Child>) -> Self {
        use Observation::{Answer, FurtherSession, Session};
        let is_fault = matches!(input.obs, Some(Answer(_, Some(Err(_))) | Session(_) | FurtherSession(..)));
        let causes = self.with(Branching::Fault, is_fault).with(Branching::Reordering, input.reordering.is_some());
        let (own, Some(first)) = (Child::of(input), sibling) else { return causes };
        let is_later = (own.at, own.is_timer) != (first.at, first.is_timer);
        let is_other = own.request.zip(first.request).is_some_and(|(own, first)| own != first);
        causes.with(Branching::Time, is_later).with(Branching::OwnOrder, is_other && !is_later)
    }

    fn with(self, cause: Branching, applies: bool) -> Self {
        Self(self.0 | u8::from(applies) << cause as u8)
    }
}

/// The cause that most of these histories have, and the percentage of those.
pub(super) fn most_common(histories: impl Iterator<Item = Causes> + Clone) -> Option<(Branching, usize)> {
    let count = |cause: Branching| histories.clone().filter(|it| it.0 >> cause as u8 & 1 == 1).count();
    let (cause, count) = Branching::ALL.into_iter().map(|cause| (cause, count(cause))).max_by_key(|it| it.1)?;
    Some((cause, (100 * count).checked_div(histories.count())?))
}
