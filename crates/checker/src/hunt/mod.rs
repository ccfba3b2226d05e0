//! Hunts: many random runs of a scenario whose state space is too large to search. A hunt can be killed and resumed.
//!
//! Runs are numbered, and each run's seed is derived from the hunt's seed and that number. Threads execute runs in
//! blocks. A trace is written as soon as a run violates a property, and the progress is saved after each block. The
//! final files therefore depend neither on the number of threads nor on interruptions.
//!
//! The time limit includes shrinking. Once half of it has passed, the runs pause whenever a finding is to be shrunk.

mod deadline;
mod findings;
mod merge;
mod migrate;
mod progress;
mod sampling;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use overtake_platform::Refusal;
use overtake_sim::program::ProgramError;
use overtake_sim::time::Rng;
use overtake_sim::world::{Engine, Reductions};

use self::deadline::Deadline;
pub(crate) use self::progress::reveals_nondeterminism;
use crate::property::Property;
use crate::scenario::Scenario;
use crate::search::{Limits, Progress as Watched};
use crate::simulation::conditions::Conditions;
use crate::simulation::{Ended, Execution, Monitor, Timing, in_conditions, pct, random_walk};

pub use findings::Finding;
pub use merge::merge;
pub use progress::{Lengths, Progress, Tally, Violated};
pub use sampling::{Sampling, Shard, Strategy};

/// Runs in a block.
const BLOCK: u64 = 256;

/// The configuration of a hunt.
#[derive(Debug)]
pub struct Hunt<'a> {
    /// The scenario, with its bounds.
    pub scenario: &'a Scenario,
    /// The scenario with the fixed program, which shrinking uses.
    pub repair: Option<&'a Scenario>,
    /// The seed from which each run's seed is derived.
    pub seed: u64,
    /// The number of the first run.
    pub from: u64,
    /// The number of runs. With `None`, the hunt continues until the time limit or an interruption.
    pub runs: Option<u64>,
    /// The time limit, for runs and shrinking together.
    pub time: Option<Duration>,
    /// The number of threads.
    pub threads: usize,
    /// The directory for the progress file and the traces.
    pub folder: PathBuf,
    /// The command that reproduces a run, without `--from` and `--runs`. Hunts with the same command execute the same
    /// runs.
    pub command: String,
    /// Set this flag to stop the hunt, for example on Ctrl-C.
    pub stop: Arc<AtomicBool>,
    /// The progress so far, which another thread can read.
    pub watched: Arc<Watched>,
    /// The limits of the searches that shrink findings. With `None`, findings are not shrunk.
    pub shrink: Option<Limits>,
}

/// An error that ends a hunt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// A file cannot be written.
    File(String),
    /// The directory holds a different hunt or unreadable progress, or the scenario is invalid.
    Mismatch(String),
    /// A program cannot be checked.
    Broken(String),
}

/// The outcome of a hunt.
#[derive(Debug)]
pub struct Hunted {
    /// The totals of all runs, including those before the hunt was resumed.
    pub tally: Tally,
    /// The first violating run for each violated property.
    pub findings: BTreeMap<String, Finding>,
    /// The names of the `sometimes` properties that no run reached.
    pub unreached: Vec<&'static str>,
    /// The number of runs that were already complete when the hunt was resumed.
    pub resumed: u64,
}

/// What the threads share.
struct Shared<'a> {
    hunt: &'a Hunt<'a>,
    sampling: &'a Sampling,
    /// The progress at the start.
    resumed: Progress,
    deadline: &'a Deadline,
    /// The next run that no thread has taken.
    next: Mutex<u64>,
    end: u64,
    done: Mutex<Done>,
}

struct Done {
    progress: Progress,
    /// Blocks that are done before one in front of them, by their first run.
    waiting: BTreeMap<u64, (u64, Tally, Lengths)>,
    findings: BTreeMap<String, Finding>,
}

/// Is told of each finding before it is shrunk.
type Observer<'a> = &'a dyn Fn(&Finding);

/// Starts a hunt, or resumes the one in its directory.
///
/// # Errors
/// If a file cannot be written, the directory holds a different hunt, or a program cannot be checked. The files written
/// so far remain, and the hunt can be resumed from them.
pub fn hunt(hunt: &Hunt<'_>) -> Result<Hunted, Trouble> {
    hunt_with(hunt, &Sampling::default()).map(|(hunted, _)| hunted)
}

/// Like [`hunt`], with other settings, and also returns the state that was stored. [`Hunt::command`] should contain
/// [`Sampling::flags`].
///
/// # Errors
/// As for [`hunt`].
pub fn hunt_with(hunt: &Hunt<'_>, sampling: &Sampling) -> Result<(Hunted, Progress), Trouble> {
    hunt_observed(hunt, sampling, &|_| {})
}

/// Like [`hunt_with`], for the command line, which names a finding before the time that shrinking may take.
#[doc(hidden)]
pub fn hunt_observed(
    hunt: &Hunt<'_>,
    sampling: &Sampling,
    observer: Observer<'_>,
) -> Result<(Hunted, Progress), Trouble> {
    hunt_until(hunt, sampling, observer, &Deadline::of(hunt))
}

fn hunt_until(
    hunt: &Hunt<'_>,
    sampling: &Sampling,
    observer: Observer<'_>,
    deadline: &Deadline,
) -> Result<(Hunted, Progress), Trouble> {
    hunt.scenario.require(sampling.strategy.feature()).map_err(Trouble::Mismatch)?;
    // A timed hunt draws its own times, and a stored hunt continues with the runs that it began with.
    if hunt.scenario.has_clock() && (sampling.strategy == Strategy::Timed || Progress::is_clockless(hunt, deadline)?) {
        let (scenario, repair) = (hunt.scenario.without_clock(), hunt.repair.map(Scenario::without_clock));
        let clockless = Hunt {
            scenario: &scenario,
            repair: repair.as_ref(),
            folder: hunt.folder.clone(),
            command: hunt.command.clone(),
            stop: hunt.stop.clone(),
            watched: hunt.watched.clone(),
            shrink: hunt.shrink.clone(),
            ..*hunt
        };
        return hunt_until(&clockless, sampling, observer, deadline);
    }
    let progress = Progress::resume(hunt, sampling.shard, deadline)?;
    let resumed = progress.tally.runs;
    let findings = findings::read(&hunt.folder, &progress);
    let shared = Shared {
        hunt,
        sampling,
        resumed: progress.clone(),
        deadline,
        next: Mutex::new(progress.to),
        end: hunt.runs.map_or(u64::MAX, |runs| hunt.from.saturating_add(runs)),
        done: Mutex::new(Done { progress, waiting: BTreeMap::new(), findings }),
    };
    loop {
        shared.run()?;
        shared.shrink(observer)?;
        if deadline.is_over() || shared.done.lock().expect("done").progress.to >= shared.end {
            break;
        }
    }
    let Done { progress, findings, .. } = shared.done.into_inner().expect("done");
    let tally = progress.tally.clone();
    let missed = |(id, p): (usize, &Property)| (p.is_sometimes() && tally.reached >> id & 1 == 0).then_some(p.name);
    let mut unreached: Vec<_> = hunt.scenario.all_properties().iter().enumerate().filter_map(missed).collect();
    if progress.migrated_runs == tally.runs {
        // It is not known what migrated runs have reached.
        unreached.clear();
    }
    Ok((Hunted { tally, findings, unreached, resumed }, progress))
}

impl Shared<'_> {
    /// Does runs on all threads, from the end of the counted ones, until they are done or must pause.
    fn run(&self) -> Result<(), Trouble> {
        let counted = {
            let mut done = self.done.lock().expect("done");
            done.waiting.clear();
            done.progress.to
        };
        *self.next.lock().expect("next") = counted;
        std::thread::scope(|scope| {
            let threads: Vec<_> = (0..self.hunt.threads.max(1)).map(|_| scope.spawn(|| self.work())).collect();
            let mut joined = threads.into_iter().map(|thread| thread.join());
            joined.try_for_each(|outcome| outcome.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        })
    }

    /// Shrinks the new findings, each in its share of the remaining time.
    fn shrink(&self, observer: Observer<'_>) -> Result<(), Trouble> {
        let Some(limits) = &self.hunt.shrink else { return Ok(()) };
        let findings = &mut self.done.lock().expect("done").findings;
        let new: Vec<_> = findings.values_mut().filter(|finding| finding.awaits_shrinking()).collect();
        let count = new.len();
        for (at, finding) in new.into_iter().enumerate() {
            if self.deadline.is_over() {
                finding.postpone(self.hunt);
                continue;
            }
            observer(finding);
            finding.shrink(self.hunt, &self.deadline.share(limits, count - at))?;
        }
        Ok(())
    }

    fn must_pause(&self) -> bool {
        let has_new = || self.done.lock().expect("done").findings.values().any(Finding::awaits_shrinking);
        self.deadline.is_over() || self.hunt.shrink.is_some() && self.deadline.is_half_over() && has_new()
    }

    /// The next block that no thread has taken.
    fn take(&self) -> Option<Range<u64>> {
        let mut next = self.next.lock().expect("next");
        let from = *next;
        if from >= self.end || self.must_pause() {
            return None;
        }
        *next = (from - from % BLOCK).saturating_add(BLOCK).min(self.end);
        Some(from..*next)
    }

    /// Does blocks of runs. Those behind an unfinished block are not counted, but what they have found is kept.
    fn work(&self) -> Result<(), Trouble> {
        let outcome = self.blocks();
        if outcome.is_err() {
            // The other threads need not go on.
            *self.next.lock().expect("next") = self.end;
        }
        outcome
    }

    fn blocks(&self) -> Result<(), Trouble> {
        let Hunt { scenario, seed, threads, .. } = *self.hunt;
        let Some(mut block) = self.take() else { return Ok(()) };
        let (mut number, mut tally, mut lengths) = (block.start, Tally::default(), Lengths::default());
        let (timing, conditions) = (Timing::default(), Conditions::hostile());
        loop {
            let world = self.deadline.world(scenario).map_err(Trouble::Mismatch)?;
            let mut engine = Engine::new(&world, Reductions::NONE);
            let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
            loop {
                if number == block.end {
                    tally.reached |= monitor.reached();
                    self.finish(block, std::mem::take(&mut tally), std::mem::take(&mut lengths))?;
                    let Some(next) = self.take() else { return Ok(()) };
                    (number, block) = (next.start, next);
                }
                // A run that the deadline has stopped is not counted.
                if self.must_pause() || matches!(world.error(), Some(ProgramError::Stopped)) {
                    tally.reached |= monitor.reached();
                    return self.finish(block.start..number, tally, lengths);
                }
                if !self.resumed.lacks(number) {
                    number += 1;
                    continue;
                }
                let execution = Execution::new(&mut engine, &mut monitor).max_steps(self.sampling.max_steps);
                let run = match self.sampling.strategy {
                    Strategy::Random => random_walk(execution, seed_of(seed, number)),
                    Strategy::Pct(depth) => pct(execution, depth, seed_of(seed, number)),
                    Strategy::Timed => in_conditions(execution, &timing, &conditions, seed_of(seed, number), &[]),
                };
                if matches!(world.error(), Some(ProgramError::Stopped)) {
                    continue;
                }
                if matches!(world.error(), Some(ProgramError::LearntMore { .. })) {
                    // The same run again, in a world that knows it.
                    break;
                }
                if let Some(id) = run.violated.filter(|_| run.ended != Ended::Error) {
                    let property = &scenario.all_properties()[id];
                    let findings = &mut self.done.lock().expect("done").findings;
                    if findings.get(property.name).is_none_or(|known| number < known.run) {
                        let Some(finding) = Finding::write(self.hunt, &world, property, number, &run)? else { break };
                        findings.insert(property.name.into(), finding);
                    }
                    tally.violate(property.name, Violated { runs: 1, first: number });
                }
                tally.runs += 1;
                tally.steps += run.steps.len() as u64;
                lengths.longest = lengths.longest.max(run.steps.len() as u64);
                lengths.limited += u64::from(run.ended == Ended::CutOff);
                let ends_void_block = number + 1 == block.end && tally.outgrown + 1 == tally.runs;
                match (run.ended, world.error()) {
                    // A timed hunt cannot run a closure that needs a process. Counting all runs as cut off hides that.
                    (Ended::Error, Some(error))
                        if self.sampling.strategy == Strategy::Timed && ends_void_block && is_unsupported(error) =>
                    {
                        return Err(Trouble::Broken(error.message(scenario.wording())));
                    }
                    (Ended::Error, Some(ProgramError::Limit { .. } | ProgramError::TooManySessions { .. })) => {
                        tally.outgrown += 1;
                    }
                    (Ended::Error, error) => {
                        return Err(Trouble::Broken(error.map_or_else(String::new, ToString::to_string)));
                    }
                    _ => {}
                }
                number += 1;
                // A program that needed more than a world can name has left it in no usable state.
                if world.error().is_some()
                    || world.bytes() + engine.stats().bytes > self.sampling.memory / threads.max(1)
                {
                    break;
                }
            }
            tally.reached |= monitor.reached();
        }
    }

    /// Writes down a block or its first part, and those behind it that have waited for it.
    fn finish(&self, block: Range<u64>, tally: Tally, lengths: Lengths) -> Result<(), Trouble> {
        let Done { progress, waiting, .. } = &mut *self.done.lock().expect("done");
        waiting.insert(block.start, (block.end, tally, lengths));
        while let Some((to, tally, lengths)) = waiting.remove(&progress.to) {
            progress.add(&tally, Some(lengths));
            progress.to = to;
        }
        self.hunt.watched.states.store(progress.tally.steps as usize, Ordering::Relaxed);
        progress.write(&self.hunt.folder)
    }
}

/// Whether a client has done something that the simulation lacks, as opposed to exceeding one of its limits.
fn is_unsupported(error: &ProgramError) -> bool {
    let limit = Refusal::limit("", "").diagnostic.headline;
    matches!(error, ProgramError::Limit { what, .. } if !what.starts_with(limit))
}

/// The seed of a run.
fn seed_of(hunt: u64, run: u64) -> u64 {
    Rng::new(hunt).fork(run).next_u64()
}
