//! Odds: how likely it is that one run of a scenario goes wrong, and how many incidents a month that makes.
//!
//! Where every length of time is exponential the answer is exact. Otherwise runs are simulated. Where clients arrive rarely, most
//! runs would never see two of them meet; so they are made to arrive close together, and each run counts as much less as that is
//! rarer than it was made (importance sampling).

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

/// How likely is it that one run goes wrong?
#[derive(Clone, Debug)]
pub struct Question<'a> {
    /// What may go wrong.
    pub scenario: &'a Scenario,
    /// How long everything takes. Nothing but time is at work here: no process dies and no message is lost.
    pub timing: Timing,
    /// The clients arrive one by one as a Poisson process, one in so many nanoseconds on average; `None`: all start at once.
    pub every: Option<u64>,
    /// The interval that is wanted: plus and minus this share of the estimate.
    pub within: f64,
    /// Most runs.
    pub runs: u64,
    /// The seed of all runs.
    pub seed: u64,
    /// Threads; they do not change the answer.
    pub threads: usize,
    /// Raised from outside (Ctrl-C) to end it.
    pub stop: Arc<AtomicBool>,
    /// Where a watcher can read how far it is.
    pub watched: Arc<Progress>,
}

/// How an answer was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// An exhaustive search has shown that no order of events goes wrong.
    Search,
    /// The scenario is a Markov chain, which was solved.
    Exact,
    /// Simulated runs.
    Sampling,
    /// Simulated runs in which clients arrive close together, each weighted by how rare that is.
    RareEvents,
}

/// The probability that one run goes wrong.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Odds {
    /// The probability. Where it is exact, the interval has no width.
    pub probability: Estimate,
    /// How it was found.
    pub method: Method,
}

impl<'a> Question<'a> {
    /// A question about clients that start at once on a healthy local network.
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

    /// The answer.
    ///
    /// # Errors
    /// A sentence, when the runs say too little, when it was interrupted, or when a program breaks the rules.
    pub fn answer(&self) -> Result<Odds, String> {
        Study::of(self.clone()).answer().map(|(odds, _)| odds)
    }
}

/// Runs of so many clients in a month of 30 days, where one client arrives in `every` so many nanoseconds: each arrival begins a run with
/// those that come after it, and n in a row hold n - 1 pairs of neighbours.
pub fn runs_a_month(clients: usize, every: u64) -> f64 {
    (30 * DAY) as f64 / every as f64 / (clients.max(2) - 1) as f64
}

/// The probability of at least one incident, where that many are expected: their number is Poisson.
pub fn at_least_one(expected: f64) -> f64 {
    -libm::expm1(-expected)
}

/// The central 95 % range of the number of incidents in a month, where that many are expected.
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
