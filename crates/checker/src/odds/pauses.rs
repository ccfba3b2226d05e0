//! The probability that a pause of a lock's holder, such as a Full GC, breaks mutual exclusion under a given session
//! timeout.
//!
//! A sample is one pause of one holder, at any point in its critical section. If the session expires, a waiter gets the
//! lock. Two clients hold the lock if the first is then still in its critical section and has not learnt of the expiry.
//! Two clients write if the first resumes and writes before it learns of the expiry.

use overtake_sim::time::duration::SECOND;
use overtake_sim::time::{Distribution, Rng};

use super::{Estimate, share};
use crate::simulation::Timing;

/// The session timeouts to compare by default, in nanoseconds.
pub const TIMEOUTS: [u64; 6] = [2 * SECOND, 4 * SECOND, 6 * SECOND, 10 * SECOND, 20 * SECOND, 40 * SECOND];

/// The fraction of pauses that had each consequence.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Harm {
    /// The session timeout in nanoseconds.
    pub timeout: u64,
    /// The session expired.
    pub expired: Estimate,
    /// Two clients held the lock.
    pub two_holders: Estimate,
    /// Both clients wrote to the protected resource. Only fencing prevents that.
    pub two_writers: Estimate,
}

/// Estimates the harm of such pauses for each session timeout, using the same samples for all.
pub fn harm(pauses: &Distribution, timing: &Timing, timeouts: &[u64], samples: u64, seed: u64) -> Vec<Harm> {
    let of = |&timeout: &u64| {
        let timing = Timing { session_timeout: timeout, ..timing.clone() };
        let mut counts = [0; 3];
        for number in 0..samples {
            let mut rng = Rng::new(seed).fork(number);
            let length = pauses.sample(&mut rng);
            let done = pause(&timing, length, &mut rng);
            counts.iter_mut().zip(done).for_each(|(count, done)| *count += u64::from(done));
        }
        let [expired, two_holders, two_writers] = counts.map(|count| share(count, samples));
        Harm { timeout, expired, two_holders, two_writers }
    };
    timeouts.iter().map(of).collect()
}

/// Whether a pause of that length costs the holder its session, makes two clients hold the lock, and makes both write.
fn pause(timing: &Timing, length: u64, rng: &mut Rng) -> [bool; 3] {
    // Late enough for every phase of pings and ticks.
    let start = 10 * timing.session_timeout + rng.below(timing.tick);
    let (dropped, expires) = timing.silence(start, rng);
    let mut latencies = |n: u32| (0..n).map(|_| timing.latency.sample(rng)).sum::<u64>();
    let (ping, connect, told, granted) = (latencies(1), latencies(3), latencies(1), latencies(3));
    let (work, committed) = (timing.work.sample(rng), timing.replication.sample(rng));
    let left = rng.below(work.max(1));
    let wakes = start + length;
    // Within its time-out the library pings at once; beyond it waits up to a second, and then it connects again.
    let heard = if wakes <= dropped { wakes + ping } else { wakes + rng.below(SECOND) + connect };
    if heard <= expires {
        return [false; 3];
    }
    // The end of the session is committed; the waiter is told, lists the nodes and finds its own to be the first.
    let granted = expires + committed + granted;
    let (ends, knows) = (wakes + left, heard + told);
    [true, granted < ends.min(knows), granted < ends && ends < knows]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_length_of_the_pause_decides() {
        let timing = Timing { work: Distribution::Constant(300 * SECOND), ..Timing::default() };
        let lost = |length| (0..500).filter(|n| pause(&timing, length, &mut Rng::new(*n))[0]).count();
        // Silence begins up to a third of the time-out of 6 s before the pause, the library waits up to a second, and the server looks
        // every 2 s.
        assert_eq!(lost(2_900_000_000), 0);
        assert!((1..500).contains(&lost(6 * SECOND)));
        assert_eq!(lost(9 * SECOND), 500);
        let two_hold = |seconds| (0..60).filter(|n| pause(&timing, seconds * SECOND, &mut Rng::new(*n))[1]).count();
        assert!(matches!([2, 7, 14].map(two_hold), [0, 1..60, 60]));
    }

    #[test]
    fn longer_time_outs_are_safer() {
        let pauses: Distribution = "pareto:10ms,1.2,cap=2min".parse().expect("a distribution");
        let harm = harm(&pauses, &Timing::default(), &TIMEOUTS, 50_000, 1);
        assert!(harm.windows(2).all(|pair| pair[0].expired.value >= pair[1].expired.value), "{harm:?}");
        assert!(
            harm.iter().all(|h| h.expired.value >= h.two_holders.value && h.two_holders.value >= h.two_writers.value)
        );
        assert!(harm[0].two_writers.value > 0.0, "{harm:?}");
    }
}
