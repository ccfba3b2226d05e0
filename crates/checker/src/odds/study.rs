//! Answers a [`Question`]: exactly where that is possible, and otherwise by simulation.

use std::panic::resume_unwind;
use std::sync::atomic::Ordering;

use overtake_sim::program::ProgramError;
use overtake_sim::time::{Distribution, Rng};
use overtake_sim::world::{Budget, Engine, Fault, Reductions};

use super::estimate::{Weights, arrivals, shuffled, weighted};
use super::{Estimate, Method, Odds, Question, exact};
use crate::decide::decide;
use crate::plan::support::Feature;
use crate::scenario::Scenario;
use crate::search::Limits;
use crate::simulation::conditions::Conditions;
use crate::simulation::{Ended, Execution, MOST_STEPS, Monitor, in_conditions};

/// Batches of runs, from whose means the interval is computed.
const BATCHES: usize = 64;

/// How to find the probability.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Approach {
    /// Exactly if possible, and otherwise by importance sampling.
    Auto,
    /// Importance sampling of the clients' start times.
    Importance,
    /// Plain Monte Carlo.
    Plain,
}

/// The failing runs behind an estimate.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sample {
    /// Their number.
    pub hits: u64,
    /// Their effective sample size.
    pub effective: f64,
}

/// A question with the further settings of the command line.
#[derive(Clone, Debug)]
pub struct Study<'a> {
    /// The question.
    pub question: Question<'a>,
    /// Further delays, and fault rates.
    pub conditions: Conditions,
    /// Each client starts once within this period, at a uniformly random moment.
    pub period: Option<u64>,
    /// How many faults one run may have, of the kinds that occur.
    pub max_faults: Budget,
    /// The maximum number of states for an exact result.
    pub max_states: usize,
    /// The number of steps that a run may take.
    pub max_steps: usize,
    /// How to find the probability.
    pub approach: Approach,
}

impl<'a> Study<'a> {
    /// The question with default settings.
    pub fn of(question: Question<'a>) -> Self {
        Self {
            question,
            conditions: Conditions::default(),
            period: None,
            max_faults: Fault::ALL.into_iter().fold(Budget::NONE, |all, fault| all.with(fault, Budget::MOST)),
            max_states: 300_000,
            max_steps: MOST_STEPS,
            approach: Approach::Auto,
        }
    }

    /// Whether faults of this kind occur. Keys always expire in their time.
    pub fn injects(&self, fault: Fault) -> bool {
        fault == Fault::KeyExpiry || self.conditions.injects(fault)
    }

    /// The scenario as it is run: in virtual time, with the faults that occur.
    pub fn scenario(&self) -> Scenario {
        let occurring = self.max_faults.iter().filter(|(fault, _)| self.injects(*fault));
        let budget = occurring.fold(Budget::NONE, |all, (fault, max)| all.with(fault, max));
        let scenario = self.question.scenario;
        scenario.clone().with_budget(scenario.that_may_strike(budget)).timed()
    }

    /// The limits of a search for violations.
    pub fn limits(&self) -> Limits {
        Limits { threads: 1, states: Some(self.max_states), stop: self.question.stop.clone(), ..Limits::default() }
    }

    /// Computes the probability; see [`Question::answer`].
    pub fn answer(&self) -> Result<(Odds, Sample), String> {
        self.question.scenario.require(Feature::Odds)?;
        let scenario = self.scenario();
        if self.approach == Approach::Auto
            && let Some(probability) = self.exact(&scenario)?
        {
            let method = if probability > 0.0 { Method::Exact } else { Method::Search };
            return Ok((Odds { probability: Estimate::exact(probability), method }, Sample::default()));
        }
        let is_weighted = self.approach != Approach::Plain && self.question.every.or(self.period).is_some();
        let method = if is_weighted { Method::RareEvents } else { Method::Sampling };
        let (probability, sample) = self.simulate(&scenario)?;
        Ok((Odds { probability, method }, sample))
    }

    fn exact(&self, scenario: &Scenario) -> Result<Option<f64>, String> {
        let Question { timing, every, .. } = &self.question;
        let may_be_markov = self.period.is_none() && self.conditions == Conditions::default();
        if may_be_markov && let Some(probability) = exact::exact(scenario, timing, *every, self.max_states)? {
            return Ok(Some(probability));
        }
        Ok(decide(scenario, &self.limits())?.holds().then_some(0.0))
    }

    /// Draws when each client starts, and the weight of such a run.
    fn starts(&self, clients: usize, rng: &mut Rng) -> (Vec<u64>, f64) {
        match (self.question.every, self.period, self.approach) {
            (None, None, _) => (Vec::new(), 1.0),
            (Some(every), _, Approach::Plain) => {
                let (mut starts, mut now) = (vec![0; clients], 0);
                for client in shuffled(clients, rng) {
                    starts[client] = now;
                    now += Distribution::Exponential(every).sample(rng);
                }
                (starts, 1.0)
            }
            (Some(every), ..) => arrivals(clients, every, rng),
            (None, Some(period), Approach::Plain) => ((0..clients).map(|_| rng.below(period)).collect(), 1.0),
            (None, Some(period), _) => {
                // Gaps that add up to s periods have the density n! (1 - s) between n uniform starts, and exp(-s)
                // between Poisson arrivals. The ratio turns the weight of the one into that of the other.
                let (starts, weight) = arrivals(clients, period, rng);
                let span = starts.iter().max().map_or(0.0, |last| *last as f64 / period as f64).min(1.0);
                let orders: f64 = (1..=clients).map(|n| n as f64).product();
                (starts, weight * orders * (1.0 - span) * libm::exp(span))
            }
        }
    }

    /// Simulates rounds of runs, each as long as all before it, until the interval is as narrow as wanted.
    fn simulate(&self, scenario: &Scenario) -> Result<(Estimate, Sample), String> {
        let seed = Rng::new(self.question.seed);
        let mut batches: Vec<(Rng, Weights)> =
            (0..BATCHES as u64).map(|batch| (seed.fork(batch), Weights::default())).collect();
        let mut runs = 16;
        loop {
            std::thread::scope(|scope| {
                let parts = batches.chunks_mut(BATCHES.div_ceil(self.question.threads.max(1)));
                let threads: Vec<_> = parts.map(|part| scope.spawn(|| self.batches(scenario, part, runs))).collect();
                threads.into_iter().try_for_each(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic)))
            })?;
            let weights: Vec<Weights> = batches.iter().map(|(_, weights)| *weights).collect();
            let done = weights.iter().map(|weights| weights.runs).sum::<u64>();
            self.question.watched.states.store(done as usize, Ordering::Relaxed);
            match weighted(&weights).map(|estimate| (estimate, sample(&weights))) {
                Ok((estimate, sample)) if estimate.relative() <= self.question.within => return Ok((estimate, sample)),
                enough if done >= self.question.runs => return enough,
                _ => runs = done / BATCHES as u64,
            }
        }
    }

    fn batches(&self, scenario: &Scenario, batches: &mut [(Rng, Weights)], runs: u64) -> Result<(), String> {
        let (world, begun) = (scenario.without_clock().world()?, batches.to_vec());
        let mut engine = Engine::new(&world, Reductions::NONE);
        let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
        for (rng, weights) in batches.iter_mut() {
            for _ in 0..runs {
                if self.question.stop.load(Ordering::Relaxed) {
                    return Err("interrupted".into());
                }
                let (starts, weight) = self.starts(scenario.size(), rng);
                let execution = Execution::new(&mut engine, &mut monitor).max_steps(self.max_steps);
                match in_conditions(execution, &self.question.timing, &self.conditions, rng.next_u64(), &starts).ended {
                    Ended::Violation => weights.add(weight),
                    Ended::AtRest => weights.add(0.0),
                    Ended::CutOff => {
                        return Err("a run did not terminate: it loops or blocks forever".into());
                    }
                    Ended::Error if matches!(world.error(), Some(ProgramError::LearntMore { .. })) => {
                        batches.clone_from_slice(&begun);
                        return self.batches(scenario, batches, runs);
                    }
                    Ended::Error => {
                        return Err(world.error().map_or_else(String::new, |it| it.message(scenario.wording())));
                    }
                }
            }
        }
        Ok(())
    }
}

fn sample(batches: &[Weights]) -> Sample {
    let sum: f64 = batches.iter().map(|batch| batch.sum).sum();
    let squares: f64 = batches.iter().map(|batch| batch.squares).sum();
    Sample { hits: batches.iter().map(|batch| batch.wrong).sum(), effective: sum * sum / squares }
}
