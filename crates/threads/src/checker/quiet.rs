//! Silences the panics that a search catches on purpose.

use std::sync::Once;

use overtake_platform::panics;
pub(super) use overtake_platform::panics::message as words;
use shuttle::Runner;
use shuttle::scheduler::DfsScheduler;

/// Runs code whose panics are not printed.
pub(super) fn quietly<T>(code: impl FnOnce() -> T) -> T {
    // shuttle's first runner installs a hook that reports every panic in the process.
    static FIRST_RUNNER: Once = Once::new();
    let run = || _ = Runner::new(DfsScheduler::new(Some(1), false), super::search::config()).run(|| {});
    FIRST_RUNNER.call_once(|| panics::discard_hook_of(run));
    panics::silenced(code)
}
