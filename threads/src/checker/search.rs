//! Searches over the schedules of a program, and what they come to.

use std::cell::RefCell;
use std::fmt;
use std::io::Write as _;
use std::mem::ManuallyDrop;
use std::panic::{self, AssertUnwindSafe};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::channel;
use std::time::Instant;

use overtake_checker::Expected;
use overtake_checker::expected::Entry;
use overtake_checker::finding::trace::Trace;
use overtake_checker::search::now_and_then;
use shuttle::scheduler::{PctScheduler, Scheduler, Task as ShuttleTask};
use shuttle::{Config, FailurePersistence, MaxSteps, Runner};

use super::execution::{self, Task, Violation};
use super::quiet::{quietly, words};
use super::replay::{Replayed, verbatim};
use super::scheduler::{Decision, SearchScheduler, Strategy, Tally};
use super::systematic::Systematic;
use super::{NO_PANIC, Program, body, loom};

/// What picks the schedules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// Every order; those that differ only in unrelated operations once.
    Systematic,
    /// Every order with at most so many preemptions, each of them.
    Preemptions(usize),
    /// A sample by shuttle's PCT, of depth 3. Finds, and never proves.
    Sample {
        /// Decides everything.
        seed: u64,
    },
    /// loom: every order, and every value that the memory model lets a thread read.
    Loom,
}

impl fmt::Display for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Engine::Systematic => f.write_str("systematic"),
            Engine::Preemptions(most) => write!(f, "at most {most} preemptions"),
            Engine::Sample { seed } => write!(f, "a sample by PCT, seed {seed}"),
            Engine::Loom => f.write_str("loom"),
        }
    }
}

/// Where a search ends at the latest.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Most executions.
    pub executions: u64,
    /// Most steps in an execution: those that reach it are cut off, and nothing is proved any more.
    pub steps: usize,
    /// Raised from outside, it ends the search before its next execution.
    pub stop: Arc<AtomicBool>,
    /// How many there have been, to be read while it searches.
    pub progress: Arc<AtomicU64>,
}

impl Default for Limits {
    fn default() -> Self {
        Self { executions: 200_000, steps: 2_000, stop: Arc::default(), progress: Arc::default() }
    }
}

impl Limits {
    /// Why a search has not come to its end.
    pub(super) fn ended(&self, executions: u64) -> Option<String> {
        self.progress.store(executions, Ordering::Relaxed);
        if self.stop.load(Ordering::Relaxed) {
            return Some("the search was interrupted".into());
        }
        (executions >= self.executions).then(|| format!("the limit of {} executions was reached", self.executions))
    }
}

/// The verdict of a search, with the trace of what was found. A proof has tried every schedule from the last [`settle`](super::settle) on.
pub type Verdict = overtake_checker::Verdict<Trace>;

/// What a search comes to, and what it took.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The verdict.
    pub verdict: Verdict,
    /// Executions; where something was found, the last one found it.
    pub executions: u64,
    /// Steps in all executions together.
    pub steps: u64,
    /// Steps in the longest execution.
    pub longest: usize,
}

impl Outcome {
    /// The trace of what was found.
    pub fn trace(&self) -> Option<&Trace> {
        match &self.verdict {
            Verdict::Falsified(trace) => Some(trace),
            _ => None,
        }
    }

    /// Whether the verdict is the expected one.
    ///
    /// # Errors
    /// A sentence that says what it is instead.
    pub fn as_expected(&self, program: &Program) -> Result<(), String> {
        match (program.expected(), &self.verdict) {
            (Expected::Proved, Verdict::Proved) => Ok(()),
            (Expected::Falsified(expected), Verdict::Falsified(trace)) if trace.violates == *expected => Ok(()),
            _ => Err(format!("expected {}, but {self}", program.expected())),
        }
    }

    /// The line of the program among the expected verdicts, with the numbers of executions and steps. Of a program that must break, the
    /// numbers are that of the execution that breaks it and the length of its trace.
    ///
    /// # Errors
    /// A sentence, when the outcome is not as expected.
    pub fn entry(&self, program: &Program) -> Result<Entry, String> {
        self.as_expected(program).map_err(|why| format!("{:?}: {why}", program.name()))?;
        let number = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        Ok(Entry {
            name: program.name().into(),
            bounds: program.engine().to_string(),
            expected: program.expected().to_string(),
            states: Some(number(self.executions)),
            transitions: self.trace().is_none().then(|| number(self.steps)),
            depth: self.trace().map_or(self.longest, |trace| trace.steps.len()),
        })
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.verdict {
            Verdict::Proved => write!(f, "proved in {} executions", self.executions),
            Verdict::Inconclusive(why) => write!(f, "inconclusive after {} executions: {why}", self.executions),
            Verdict::Falsified(trace) => write!(f, "falsified by execution {}: {}", self.executions, trace.because),
            Verdict::NotCheckable(why) => write!(f, "not checkable: {why}"),
        }
    }
}

/// Searches the schedules of the program, and says now and then how far it is.
pub fn search(program: &Program, engine: Engine, limits: &Limits) -> Outcome {
    let (over, is_over) = channel();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let start = Instant::now();
            now_and_then(&is_over, || {
                let (seconds, done) = (start.elapsed().as_secs(), limits.progress.load(Ordering::Relaxed));
                let most = limits.executions;
                let line = format!(
                    "overtake: {:?} has been searched for {seconds} s: {done} executions, of at most {most}\n",
                    program.name()
                );
                let _ = std::io::stderr().write_all(line.as_bytes());
            });
        });
        let outcome = by(program, engine, limits);
        drop(over);
        outcome
    })
}

fn by(program: &Program, engine: Engine, limits: &Limits) -> Outcome {
    match engine {
        Engine::Loom => loom::search(program, limits),
        Engine::Systematic => systematic(program, engine, limits, None),
        Engine::Preemptions(most) => systematic(program, engine, limits, Some(most)),
        Engine::Sample { seed } => {
            let most = usize::try_from(limits.executions).unwrap_or(usize::MAX).saturating_add(1);
            let (_, tally) = run(program, Sample::new(PctScheduler::new_from_seed(seed, 3, most)), limits);
            let sampled = format!("{} schedules were tried, {engine}", tally.executions);
            outcome(program, engine, tally, Some(sampled))
        }
    }
}

fn systematic(program: &Program, engine: Engine, limits: &Limits, preemptions: Option<usize>) -> Outcome {
    let (strategy, tally) = run(program, Systematic::new(preemptions), limits);
    let strategy = strategy.borrow();
    let cut = || (tally.cut > 0).then(|| format!("{} executions were cut off after {} steps", tally.cut, limits.steps));
    let why = match strategy.exhausted {
        true => cut().or_else(|| strategy.bounded.then(|| format!("every schedule with {engine} was tried"))),
        false => limits.ended(tally.executions).or_else(cut),
    };
    outcome(program, engine, tally, why)
}

/// Judges a search; `why_no_proof` says why it would prove nothing.
pub(super) fn outcome(program: &Program, engine: Engine, tally: Tally, why_no_proof: Option<String>) -> Outcome {
    let reached = execution::with(|execution| execution.reached.take());
    let missing = program.must_happen().iter().find(|what| !reached.contains(what));
    let never = missing.map(|what| format!("never happened: {what}"));
    let Tally { executions, steps, longest, .. } = tally;
    let verdict = match (tally.violation, why_no_proof, never) {
        (Some(violation), ..) => found(program, engine, executions, &violation, tally.trace),
        (None, None, None) => Verdict::Proved,
        (None, why, never) => Verdict::Inconclusive(why.into_iter().chain(never).collect::<Vec<_>>().join("; ")),
    };
    Outcome { verdict, executions, steps, longest }
}

/// A finding is one when its steps lead to it again.
fn found(program: &Program, engine: Engine, number: u64, violation: &Violation, steps: Vec<String>) -> Verdict {
    let trace = trace(program, violation, steps, format!("{engine}, execution {number}"));
    match engine == Engine::Loom || matches!(verbatim(program, &trace, false).0, Replayed::Violates(_)) {
        true => Verdict::Falsified(trace),
        false => Verdict::NotCheckable(format!(
            "the program is not deterministic: a schedule that led to {:?} ({}) did not do so again",
            violation.property, violation.because
        )),
    }
}

pub(super) fn trace(program: &Program, violation: &Violation, steps: Vec<String>, found_by: String) -> Trace {
    Trace {
        title: format!("{}: {}", program.name(), violation.because),
        source: program.link().into(),
        scenario: program.name().into(),
        violates: violation.property.into(),
        because: violation.because.clone(),
        fixed_by: program.repair().unwrap_or_default().into(),
        steps,
        found_by,
        ..Trace::default()
    }
}

pub(super) fn config() -> Config {
    let mut config = Config::new();
    config.failure_persistence = FailurePersistence::None;
    // Our scheduler counts: shuttle's own bound either panics or ends quietly.
    config.max_steps = MaxSteps::None;
    config.silence_warnings = true;
    config.stack_size = 0x2_0000;
    config
}

/// Marks the thread as one that runs a search, as long as it does.
pub(super) struct Running;

impl Running {
    pub fn begin() -> Self {
        execution::with(|execution| {
            assert!(!execution.searches.replace(true), "one search at a time on a thread");
            execution.reached.take();
            execution.state.take();
        });
        Self
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        execution::with(|execution| {
            execution.searches.set(false);
            execution.under_loom.set(false);
            execution.clearing.set(false);
            execution.chooser.take();
            execution.closers.take();
            execution.explain.take();
        });
    }
}

/// Runs the program as often as the strategy and the limits will have it, or until something is violated.
pub(super) fn run<S: Strategy + 'static>(program: &Program, strategy: S, limits: &Limits) -> (Rc<RefCell<S>>, Tally) {
    let scheduler = SearchScheduler::new(strategy, limits.clone());
    let (strategy, tally) = (scheduler.strategy.clone(), scheduler.tally.clone());
    let running = Running::begin();
    execution::with(|execution| *execution.chooser.borrow_mut() = Some(scheduler.chooser()));
    let program_body = program.body.clone();
    let runner = Runner::new(scheduler, config());
    let run = || {
        runner.run(move || {
            program_body();
            body::finish();
        })
    };
    let ended = quietly(|| panic::catch_unwind(AssertUnwindSafe(run)));
    let mut tally = tally.take();
    tally.finish();
    drop(running);
    if let Err(panic) = ended {
        let because = words(panic.as_ref()).to_owned();
        tally.violation.get_or_insert(Violation { property: NO_PANIC, because });
    }
    (strategy, tally)
}

/// One of shuttle's own schedulers.
struct Sample {
    /// Never dropped: a random one takes being dropped in the middle for a failure, and prints so.
    scheduler: ManuallyDrop<PctScheduler>,
    executions: u64,
    /// There was something to decide.
    decided: bool,
}

impl Sample {
    fn new(scheduler: PctScheduler) -> Self {
        Self { scheduler: ManuallyDrop::new(scheduler), executions: 0, decided: false }
    }
}

impl Strategy for Sample {
    fn begin(&mut self) -> bool {
        self.executions += 1;
        // Where there is nothing to decide, one execution is all there are, and PCT fails at the second one.
        (self.executions == 1 || self.decided) && self.scheduler.new_execution().is_some()
    }

    fn pick(&mut self, at: &Decision<'_>) -> Option<Task> {
        self.decided |= at.options.len() > 1;
        let may = |task: &&&ShuttleTask| at.options.contains(&usize::from(task.id()));
        let tasks: Vec<&ShuttleTask> = at.runnable.iter().filter(may).copied().collect();
        self.scheduler.next_task(&tasks, Some(at.current.into()), at.yields).map(usize::from)
    }

    fn number(&mut self, among: usize, _: &dyn Fn(usize) -> String) -> usize {
        (self.scheduler.next_u64() % among as u64) as usize
    }
}
