//! The line of the client's source that is running, as the hooks in its runtime report it.

use super::relay;
use crate::raw::Global;

/// `None` in a process that reports nothing. It is empty while a thread runs that has no such line.
static CURRENT: Global<Option<Vec<u8>>> = Global::new(None);
/// The last line that has run in this turn.
static LATEST: Global<Vec<u8>> = Global::new(Vec::new());

pub fn set(origin: Vec<u8>) {
    relay::report_origins();
    if !origin.is_empty() {
        LATEST.with(|latest| latest.clone_from(&origin));
    }
    CURRENT.with(|current| *current = Some(origin));
}

pub fn begin_turn() {
    LATEST.with(Vec::clear);
}

/// The origin of what is written now. A library's own thread sends for the line that has woken it, and for no line if
/// a timer or a reply has.
pub fn get() -> Option<Vec<u8>> {
    let current = CURRENT.with(|current| current.clone())?;
    Some(if current.is_empty() { LATEST.with(|latest| latest.clone()) } else { current })
}
