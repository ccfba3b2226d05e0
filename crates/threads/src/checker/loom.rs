//! Searches with loom.
//!
//! loom returns normally when its own bounds end a search, which looks like a complete one. This module therefore
//! counts executions itself, and ignores `LOOM_MAX_PERMUTATIONS` and the other environment variables.

use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Mutex};

use super::loom_panic::{self, LoomPanic};
use super::quiet::{quietly, words};
use super::reason::Reason;
use super::scheduler::Tally;
use super::search::{Limits, Running};
use super::{NO_HANG, NO_PANIC, Program};
use crate::sync::execution::{self, MAIN, Violation};

/// Ends the search at the limit, without a finding.
struct Enough;

/// Sets every field that an environment variable could set.
fn builder(limits: &Limits) -> ::loom::model::Builder {
    let mut builder = ::loom::model::Builder::new();
    builder.max_threads = ::loom::MAX_THREADS;
    builder.max_branches = limits.steps;
    builder.preemption_bound = None;
    builder.max_permutations = None;
    builder.max_duration = None;
    builder.checkpoint_file = None;
    builder.expect_explicit_explore = false;
    builder.location = false;
    builder.log = false;
    builder
}

/// Searches the program with loom.
pub(super) fn search(program: &Program, limits: &Limits) -> (Tally, Option<Reason>) {
    let tally = Arc::new(Mutex::new(Tally::default()));
    let (shared, body, bounds) = (tally.clone(), program.body.clone(), limits.clone());
    let running = Running::begin();
    execution::with(|execution| execution.under_loom.set(true));
    let run = || {
        builder(limits).check(move || {
            let mut tally = shared.lock().expect("nobody panics while it is locked");
            if bounds.ended(tally.executions).is_some() {
                drop(tally);
                panic::panic_any(Enough);
            }
            tally.finish();
            tally.begin();
            drop(tally);
            body();
        });
    };
    let ended = quietly(|| panic::catch_unwind(AssertUnwindSafe(run)));
    let waiting = execution::with(|execution| execution.waiting()).join(", ");
    let mut tally = std::mem::take(&mut *tally.lock().expect("nobody panics while it is locked"));
    tally.finish();
    drop(running);
    let Err(panic) = ended else { return (tally, None) };
    if panic.is::<Enough>() {
        let reason = limits.ended(tally.executions);
        return (tally, reason);
    }
    let message = words(panic.as_ref()).lines().next().unwrap_or_default().to_owned();
    let reason = match loom_panic::classify(&message) {
        Some(LoomPanic::BranchLimit) => Some(Reason::StepLimit { executions: 1, steps: limits.steps }),
        Some(LoomPanic::NotDeterministic) => Some(Reason::NotDeterministic(format!("loom reported: {message}"))),
        Some(LoomPanic::Failure(failure)) => Some(Reason::Loom(failure, message)),
        Some(LoomPanic::Deadlock) => {
            let left = if waiting.is_empty() { MAIN } else { &waiting };
            let because = format!("nothing more can happen, and {left} has not ended");
            tally.violation.get_or_insert(Violation { property: NO_HANG, because });
            None
        }
        None => {
            tally.violation.get_or_insert(Violation { property: NO_PANIC, because: message });
            None
        }
    };
    (tally, reason)
}
