//! A program that blocks its thread, or goes round without ever waiting, never gives it back. Only another thread can say so.

use std::io::Write;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

/// Runs take less than milliseconds.
const MOST_SECONDS: u32 = 30;

/// The programs that run, each run with a number of its own.
static RUNNING: Mutex<Vec<(u64, Arc<str>)>> = Mutex::new(Vec::new());

fn running() -> MutexGuard<'static, Vec<(u64, Arc<str>)>> {
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a program's code. When it does not come back, the process ends with a sentence.
pub(crate) fn noticed<T>(program: &Arc<str>, code: impl FnOnce() -> T) -> T {
    struct End(u64);
    impl Drop for End {
        fn drop(&mut self) {
            running().retain(|(run, _)| *run != self.0);
        }
    }
    static WATCH: Once = Once::new();
    WATCH.call_once(|| {
        let watch = || {
            let program = stuck(Duration::from_secs(1), MOST_SECONDS);
            // Past the output that a test harness keeps for itself.
            let _ = writeln!(
                std::io::stderr(),
                "error: program {program:?} has not come back for {MOST_SECONDS} s: it blocks its thread (a channel, lock or sleep of std), or goes round \
                 without waiting; await instead, with channels and locks of tokio or futures, and ctx.sleep"
            );
            std::process::exit(6);
        };
        // Without it all else is the same.
        let _ = std::thread::Builder::new().name("notices blocked programs".into()).spawn(watch);
    });
    static RUN: AtomicU64 = AtomicU64::new(0);
    let run = RUN.fetch_add(1, Ordering::Relaxed);
    running().push((run, program.clone()));
    let _end = End(run);
    code()
}

/// Waits until a program runs for so many ticks. (By a clock, a process that was stopped would count as stuck.)
fn stuck(tick: Duration, most: u32) -> Arc<str> {
    let mut seen: Vec<(u64, u32)> = Vec::new();
    loop {
        std::thread::sleep(tick);
        let running = running();
        seen.retain(|(run, _)| running.iter().any(|(other, _)| other == run));
        for (run, program) in running.iter() {
            match seen.iter_mut().find(|(other, _)| other == run) {
                Some((_, ticks)) if *ticks >= most => return program.clone(),
                Some((_, ticks)) => *ticks += 1,
                None => seen.push((*run, 1)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_does_not_come_back_is_named() {
        // It waits until it is noticed that it does.
        assert_eq!(&*noticed(&"waits".into(), || stuck(Duration::from_millis(20), 50)), "waits");
    }
}
