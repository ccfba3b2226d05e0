//! Odds: how likely it is that one run of a scenario goes wrong, and how many incidents a month that makes.
//!
//! Where every length of time is exponential the answer is exact. Otherwise runs are simulated. Where clients arrive rarely, most
//! runs would never see two of them meet; so they are made to arrive close together, and each run counts as much less as that is
//! rarer than it was made (importance sampling).

mod estimate;
mod exact;
pub mod pauses;

use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use overtake_sim::program::ProgramError;
use overtake_sim::time::Rng;
use overtake_sim::time::duration::DAY;
use overtake_sim::world::{Budget, Engine, Fault, Reductions};

use crate::decide::decide;
use crate::scenario::Scenario;
use crate::search::{Limits, Progress};
use crate::simulation::{Ended, Execution, Monitor, Timing, in_time};

pub use estimate::{Estimate, share};
use estimate::{Weights, arrivals, weighted};

/// Batches of runs, from whose means the interval is computed.
const BATCHES: usize = 64;
/// States up to which a search looks whether anything can go wrong at all.
const SEARCHED: usize = 300_000;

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
        // Items of a hash table expire in their time.
        let expiries = if self.scenario.cannot_strike(Fault::KeyExpiry).is_none() { Budget::MOST } else { 0 };
        let scenario = self.scenario.clone().with_budget(Budget::NONE.with(Fault::KeyExpiry, expiries)).timed();
        if let Some(probability) = exact::exact(&scenario, &self.timing, self.every)? {
            let method = if probability > 0.0 { Method::Exact } else { Method::Search };
            return Ok(Odds { probability: Estimate::exact(probability), method });
        }
        let limits = Limits { threads: 1, states: Some(SEARCHED), stop: self.stop.clone(), ..Limits::default() };
        if decide(&scenario, &limits)?.holds() {
            return Ok(Odds { probability: Estimate::exact(0.0), method: Method::Search });
        }
        let method = if self.every.is_some() { Method::RareEvents } else { Method::Sampling };
        Ok(Odds { probability: self.simulate(&scenario)?, method })
    }

    /// Simulates rounds of runs, each as long as all before it, until the interval is as narrow as wanted.
    fn simulate(&self, scenario: &Scenario) -> Result<Estimate, String> {
        let seed = Rng::new(self.seed);
        let mut batches: Vec<(Rng, Weights)> =
            (0..BATCHES as u64).map(|batch| (seed.fork(batch), Weights::default())).collect();
        let mut runs = 16;
        loop {
            std::thread::scope(|scope| {
                let parts = batches.chunks_mut(BATCHES.div_ceil(self.threads.max(1)));
                let threads: Vec<_> = parts.map(|part| scope.spawn(|| self.batches(scenario, part, runs))).collect();
                threads.into_iter().try_for_each(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic)))
            })?;
            let weights: Vec<Weights> = batches.iter().map(|(_, weights)| *weights).collect();
            let done = weights.iter().map(|weights| weights.runs).sum::<u64>();
            self.watched.states.store(done as usize, Ordering::Relaxed);
            match weighted(&weights) {
                Ok(estimate) if estimate.relative() <= self.within => return Ok(estimate),
                enough if done >= self.runs => return enough,
                _ => runs = done / BATCHES as u64,
            }
        }
    }

    fn batches(&self, scenario: &Scenario, batches: &mut [(Rng, Weights)], runs: u64) -> Result<(), String> {
        let (world, begun) = (scenario.world()?, batches.to_vec());
        let mut engine = Engine::new(&world, Reductions::NONE);
        let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
        for (rng, weights) in batches.iter_mut() {
            for _ in 0..runs {
                if self.stop.load(Ordering::Relaxed) {
                    return Err("interrupted".into());
                }
                let (starts, weight) = match self.every {
                    Some(every) => arrivals(scenario.size(), every, rng),
                    None => (Vec::new(), 1.0),
                };
                let execution = Execution::new(&mut engine, &mut monitor);
                match in_time(execution, &self.timing, rng.next_u64(), &starts).ended {
                    Ended::Violation => weights.add(weight),
                    Ended::AtRest => weights.add(0.0),
                    Ended::CutOff => {
                        return Err("a run came to no end: it goes on forever, or waits for what never comes".into());
                    }
                    Ended::Error if matches!(world.error(), Some(ProgramError::LearntMore { .. })) => {
                        batches.clone_from_slice(&begun);
                        return self.batches(scenario, batches, runs);
                    }
                    Ended::Error => return Err(world.error().map_or_else(String::new, ToString::to_string)),
                }
            }
        }
        Ok(())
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
