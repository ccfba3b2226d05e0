//! Checks scenarios in parallel, with longest-processing-time-first scheduling.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};

use crate::expected::{Manifest, check_for_expected};
use crate::search::Progress;
use crate::{Checked, Options, Scenario};

use crate::check::guarded;

/// Checks every scenario, `limits.threads` at a time, and calls `done` with each index and outcome as it arrives.
///
/// The scenarios with the most transitions in `sizes` start first, to balance the load. Once `limits.stop` is set, the
/// remaining scenarios are skipped and `done` is not called for them.
///
/// Each scenario gets one thread. This maximises throughput, and a search that stops at a violation visits the same
/// states every time.
pub fn check_all(
    scenarios: &[Scenario],
    options: &Options,
    sizes: &Manifest,
    started: &(dyn Fn(usize, &Arc<Progress>) + Sync),
    mut done: impl FnMut(usize, Result<Checked, String>),
) {
    let threads = options.limits.threads.max(1);
    let order = longest_first(scenarios, sizes);
    let run = |index: usize| {
        let mut options = options.clone();
        options.limits.threads = 1;
        options.limits.memory /= threads;
        options.limits.progress = Arc::default();
        started(index, &options.limits.progress);
        guarded(|| check_for_expected(&scenarios[index], &options))
    };
    let next = AtomicUsize::new(0);
    let (report, outcomes) = mpsc::channel();
    std::thread::scope(|scope| {
        for _ in 0..threads.min(order.len()) {
            let (report, next, order, run) = (report.clone(), &next, &order, &run);
            scope.spawn(move || {
                while let Some(&index) = order.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let stopped = options.limits.stop.load(Ordering::Relaxed);
                    if stopped || report.send((index, run(index))).is_err() {
                        return;
                    }
                }
            });
        }
        drop(report);
        for (index, outcome) in outcomes {
            done(index, outcome);
        }
    });
}

/// The indices of the scenarios, largest first. Ties keep their order.
fn longest_first(scenarios: &[Scenario], sizes: &Manifest) -> Vec<usize> {
    let size = |index: &usize| sizes.get(scenarios[*index].name()).and_then(|entry| entry.transitions);
    let mut order: Vec<usize> = (0..scenarios.len()).collect();
    order.sort_by_cached_key(|index| std::cmp::Reverse(size(index)));
    order
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario;

    #[test]
    fn largest_scenario_starts_first() {
        let scenarios: Vec<Scenario> = ["a", "b", "c", "d"].map(scenario).into();
        let text = "b | | proved | 1 | 10 | 1\nc | | falsified: x | - | - | 1\nd | | proved | 1 | 1000 | 1\n";
        let sizes: Manifest = text.parse().unwrap();
        assert_eq!(longest_first(&scenarios, &sizes), [3, 1, 0, 2]);
    }
}
