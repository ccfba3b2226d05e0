//! Operations on stored findings that need a search: guarding and shrinking. They are public as part of `finding`.

pub mod corpus;
pub mod guard;
pub mod shrink;

use std::sync::atomic::Ordering;
use std::time::Instant;

use crate::search::Limits;

/// Whether work that began at `start` was interrupted or has used up its time.
pub(crate) fn is_over(limits: &Limits, start: Instant) -> bool {
    limits.stop.load(Ordering::Relaxed) || limits.time.is_some_and(|time| start.elapsed() >= time)
}
