//! The probability that one run of a scenario fails, and the resulting incidents per month.
//!
//! If all durations are exponential, the result is exact. Otherwise, runs are simulated. Clients that arrive rarely
//! would almost never overlap, so importance sampling starts them close together and weights each run by its likelihood
//! ratio.

mod estimate;
mod exact;
pub mod pauses;
mod study;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use overtake_sim::time::duration::DAY;

use crate::scenario::Scenario;
use crate::search::Progress;
use crate::simulation::Timing;

pub use estimate::{Estimate, share};
#[doc(hidden)]
pub use study::{Approach, Sample, Study};

/// The parameters for computing the failure probability of one run.
#[derive(Clone, Debug)]
pub struct Question<'a> {
    /// The scenario.
    pub scenario: &'a Scenario,
    /// The durations. Only timing varies here: no process crashes and no message is lost.
    pub timing: Timing,
    /// The mean gap in nanoseconds between clients that arrive as a Poisson process. With `None`, all start at once.
    pub every: Option<u64>,
    /// The target precision: sampling stops once the interval is within this fraction of the estimate.
    pub within: f64,
    /// The number of runs after which sampling stops, even if the target precision is not reached.
    pub runs: u64,
    /// The seed of all runs.
    pub seed: u64,
    /// The number of threads, which does not affect the result.
    pub threads: usize,
    /// Set this flag to interrupt the computation, for example on Ctrl-C.
    pub stop: Arc<AtomicBool>,
    /// The progress so far, which another thread can read.
    pub watched: Arc<Progress>,
}

/// How a probability was computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// An exhaustive search has found no violation.
    Search,
    /// The scenario was solved as a Markov chain.
    Exact,
    /// Monte Carlo simulation.
    Sampling,
    /// Importance sampling: clients arrive close together, and each run is weighted by its likelihood ratio.
    RareEvents,
}

/// The probability that one run fails.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Odds {
    /// The probability. An exact result has an interval of zero width.
    pub probability: Estimate,
    /// The method that computed it.
    pub method: Method,
}

impl<'a> Question<'a> {
    /// Creates a question with the defaults: all clients start at once, on a healthy local network.
    pub fn about(scenario: &'a Scenario) -> Self {
        Self {
            scenario,
            timing: Timing::default(),
            every: None,
            within: 0.1,
            runs: 10_000_000,
            seed: 1,
            threads: 1,
            stop: Arc::default(),
            watched: Arc::default(),
        }
    }

    /// Computes the probability.
    ///
    /// # Errors
    /// If the runs are too few for an estimate, the computation was interrupted, or a client is not checkable or
    /// runs in a process.
    pub fn answer(&self) -> Result<Odds, String> {
        Study::of(self.clone()).answer().map(|(odds, _)| odds)
    }
}

/// The number of runs with this many clients in 30 days, if a client arrives every `every` nanoseconds on average. Each
/// arrival starts a run with its successors, and n consecutive clients contain n - 1 adjacent pairs.
pub fn runs_a_month(clients: usize, every: u64) -> f64 {
    (30 * DAY) as f64 / every as f64 / (clients.max(2) - 1) as f64
}

/// The probability of at least one incident, for a Poisson distribution with this mean.
pub fn at_least_one(expected: f64) -> f64 {
    -libm::expm1(-expected)
}

/// The central 95 % range of the number of incidents per month, for this mean.
pub fn usual_months(expected: f64) -> (u64, u64) {
    if expected > 500.0 {
        // The normal approximation of the Poisson distribution.
        let spread = 1.96 * expected.sqrt();
        return ((expected - spread) as u64, (expected + spread).ceil() as u64);
    }
    let quantile = |wanted: f64| {
        let (mut count, mut probability) = (0, libm::exp(-expected));
        let mut cumulative = probability;
        while cumulative < wanted {
            count += 1;
            probability *= expected / count as f64;
            cumulative += probability;
        }
        count
    };
    (quantile(0.025), quantile(0.975))
}
