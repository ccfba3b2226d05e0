//! Linearizability of the calls in a scenario.

use overtake_checker::linearizability::{Argument, check_calls};

use super::{Property, Requirement};

/// The calls to Redis, the hash table and the document store are linearizable: server by server, key by key and
/// document by document.
///
/// An item that expires or is evicted counts as a lost write. Reads of documents that name no `_id` are not checked.
/// The history becomes part of the state, so every client must make a bounded number of calls.
///
/// Source: Herlihy and Wing, "Linearizability: a correctness condition for concurrent objects", 1990.
pub fn linearizable() -> Property {
    Property::always("calls are linearizable", "Herlihy and Wing 1990", |view| {
        let Some(Argument { key, call, answer, needs, mut finals, more, .. }) = check_calls(view) else {
            return Ok(());
        };
        if more > 0 {
            finals.push(format!("{more} other states"));
        }
        let (key, states) = (key.unwrap_or_default(), finals.join(", or "));
        Err(format!("no order explains the calls on {key}: {call} returned {answer}, so {needs}; but {states}"))
    })
    .requires(Requirement::RecordedCalls)
    .seen_to_fail()
    .symmetric()
}
