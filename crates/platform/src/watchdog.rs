//! Notices a client that blocks its thread or loops without yielding. Such a thread cannot be recovered.
//!
//! The thread of a parked client is abandoned. Any other run holds up the search's own thread, and ends the process.

use std::io::Write;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

use crate::Diagnostic;
use crate::bounds::WATCHDOG_SECONDS;

/// The command line's exit code for "not checkable".
const EXIT_CODE: i32 = 6;

struct Run {
    id: u64,
    program: Arc<str>,
    /// Ticks are counted instead of time, so that a suspended process does not look stuck.
    ticks: u32,
}

internal_static! {
    static RUNS: Mutex<Vec<Run>> = Mutex::new(Vec::new());
    static NEXT_ID: AtomicU64 = AtomicU64::new(0);
    static START: Once = Once::new();
}

fn runs() -> MutexGuard<'static, Vec<Run>> {
    RUNS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs the code of a program under the watchdog.
pub fn watched<T>(program: &Arc<str>, code: impl FnOnce() -> T) -> T {
    struct Unregister(u64);
    impl Drop for Unregister {
        fn drop(&mut self) {
            runs().retain(|run| run.id != self.0);
        }
    }
    // A forked child has no watchdog thread; it sets a timer.
    let _unregister = (!crate::fork::is_child()).then(|| {
        // If the thread cannot start, a stuck client hangs, which is not a wrong verdict.
        let start = || std::thread::Builder::new().name("overtake watchdog".into()).spawn(watch);
        START.call_once(|| _ = crate::sandbox::outside(start));
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        runs().push(Run { id, program: program.clone(), ticks: 0 });
        Unregister(id)
    });
    code()
}

fn watch() {
    let program = loop {
        std::thread::sleep(Duration::from_secs(1));
        if let Some(program) = tick(&mut runs()) {
            break program;
        }
    };
    let diagnostic = Diagnostic::new(
        "client never yields",
        format!("{program:?} has blocked its thread, or looped without waiting, for {} s", WATCHDOG_SECONDS.get()),
        "await instead: use the channels and locks of tokio or futures, and `ctx.sleep`",
    );
    // `eprintln!` would be captured by the test harness and lost.
    let _ = writeln!(std::io::stderr(), "error: {diagnostic}");
    std::process::exit(EXIT_CODE);
}

/// Waits for a message from a client's thread, for as long as that keeps raising `progress`.
///
/// # Errors
/// With a timeout if the thread is stuck.
pub fn receive<T>(messages: &Receiver<T>, progress: &AtomicU64) -> Result<T, RecvTimeoutError> {
    // A forked child must not poll: its parent would mistake the wake-ups for progress.
    if crate::fork::is_child() {
        return messages.recv().map_err(|_| RecvTimeoutError::Disconnected);
    }
    let (mut last, mut ticks) = (progress.load(Ordering::Relaxed), 0);
    loop {
        match messages.recv_timeout(Duration::from_secs(1)) {
            Err(RecvTimeoutError::Timeout) if ticks < WATCHDOG_SECONDS.get() => {
                let now = progress.load(Ordering::Relaxed);
                ticks = if std::mem::replace(&mut last, now) == now { ticks + 1 } else { 0 };
            }
            result => return result,
        }
    }
}

/// Ages the runs by one tick, and returns the program of one that is overdue.
fn tick(runs: &mut [Run]) -> Option<Arc<str>> {
    runs.iter_mut().for_each(|run| run.ticks += 1);
    runs.iter().find(|run| run.ticks > WATCHDOG_SECONDS.get()).map(|run| run.program.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_run_in_progress_becomes_overdue() {
        watched(&"returns".into(), || ());
        let mut registered = watched(&"waits".into(), || std::mem::take(&mut *runs()));
        assert_eq!(tick(&mut registered), None);
        assert_eq!((0..WATCHDOG_SECONDS.get()).find_map(|_| tick(&mut registered)).as_deref(), Some("waits"));
    }
}
