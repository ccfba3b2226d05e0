//! The durations of steps in virtual time.

use std::time::Duration;

use crate::program::Operation;
use crate::stores::{Inner, dht, documents};
use crate::time::duration::SECOND;
use crate::time::{Distribution, Rng};
use crate::world::{Step, StepKind, View};
use overtake_recipes::client::stores::dht::Expiration;

/// The durations in a simulation. Plain numbers are nanoseconds.
#[derive(Clone, Debug, PartialEq)]
pub struct Timing {
    /// The one-way latency between a client and a server, including the server's processing time.
    pub latency: Distribution,
    /// The duration of a `work()` step, such as the time between a read and a write, or in a critical section.
    pub work: Distribution,
    /// The latency between two servers, and the time to commit the end of a session.
    pub replication: Distribution,
    /// The session timeout that the server grants.
    pub session_timeout: u64,
    /// The interval at which the server checks for expired sessions (`tickTime`).
    pub tick: u64,
}

fn known(text: &str) -> Distribution {
    text.parse().expect("a distribution")
}

impl Default for Timing {
    /// A healthy local network.
    fn default() -> Self {
        Self {
            latency: known("lognormal:1ms,0.5"),
            work: known("lognormal:2s,1"),
            replication: known("lognormal:2ms,1"),
            session_timeout: 6 * SECOND,
            tick: 2 * SECOND,
        }
    }
}

impl Timing {
    /// For a client that falls silent at time `at`, returns when it loses its connection and when its session expires.
    ///
    /// A client pings after a third of the timeout without a request, so the server last heard from it within that
    /// time. The Java library drops a connection after two thirds of the timeout without a reply (`ClientCnxn`). The
    /// server rounds a session's deadline up to the next tick (`ExpiryQueue`), so the session expires within one tick
    /// of its timeout.
    pub fn silence(&self, at: u64, rng: &mut Rng) -> (u64, u64) {
        let timeout = self.session_timeout;
        let heard = at.saturating_sub(rng.below(timeout / 3 + 1));
        (heard + timeout / 3 * 2, ((heard + timeout) / self.tick + 1) * self.tick)
    }

    /// How long it takes until the step happens, from when it may happen; `None` for a step that does not happen by itself.
    #[doc(hidden)]
    pub fn takes(&self, view: &View<'_>, step: Step) -> Option<Distribution> {
        match step.kind {
            StepKind::Serve
            | StepKind::Deliver
            | StepKind::Write
            | StepKind::Call
            | StepKind::Answer
            | StepKind::Ring => Some(self.latency.clone()),
            StepKind::Accept | StepKind::Commit | StepKind::Apply => Some(self.replication.clone()),
            StepKind::Notice => Some(Distribution::ZERO),
            StepKind::Local => {
                let key = view.client(step.slot.into()).state()?;
                match key.ops.get(usize::from(step.arg & 0xFF))? {
                    Operation::Choice(_) => Some(Distribution::ZERO),
                    Operation::Timer(nanoseconds) => Some(Distribution::Constant(*nanoseconds)),
                    _ => Some(self.work.clone()),
                }
            }
            // The Java library waits up to a second before it connects again.
            StepKind::Reconnect => Some(Distribution::Uniform(0, SECOND)),
            StepKind::GiveUp | StepKind::Lapse => Some(Distribution::Constant(self.session_timeout)),
            StepKind::Store | StepKind::StoreFault => {
                match Inner::of(&view.servers().events()[usize::from(step.arg)])? {
                    Inner::HashTable(dht::Inner::Expires(node, key)) => {
                        let table = view.stores().dht.as_ref()?;
                        let item = table.nodes()[usize::from(node.0)].item(key)?;
                        let Expiration::After(length) = item.until else { return None };
                        Some(Distribution::Constant(nanoseconds(length)))
                    }
                    Inner::Documents(documents::Inner::Replicate) => Some(self.replication.clone()),
                    _ => None,
                }
            }
            // No other fault strikes by itself.
            _ => None,
        }
    }
}

fn nanoseconds(length: Duration) -> u64 {
    u64::try_from(length.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silent_session_expires_within_a_tick_of_its_time_out() {
        let timing = Timing::default();
        let at = 100 * SECOND;
        let mut rng = Rng::new(1);
        for _ in 0..1_000 {
            let (dropped, expired) = timing.silence(at, &mut rng);
            let heard = dropped - timing.session_timeout / 3 * 2;
            assert!((at - timing.session_timeout / 3..=at).contains(&heard));
            assert!(
                expired > heard + timing.session_timeout && expired <= heard + timing.session_timeout + timing.tick
            );
            assert!(expired % timing.tick == 0);
        }
    }
}
