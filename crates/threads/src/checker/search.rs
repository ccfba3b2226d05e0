//! Searches over the schedules of a program, and their results.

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

use super::quiet::{quietly, words};
use super::reason::Reason;
use super::replay::{Replayed, verbatim};
use super::scheduler::{Decision, SearchScheduler, Strategy, Tally};
use super::systematic::Systematic;
use super::{NO_PANIC, Program, body, loom};
use crate::sync::execution::{self, Task, Violation};

/// The search algorithm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// Every schedule, with dynamic partial-order reduction.
    Systematic,
    /// Every schedule with at most this number of preemptions, without reduction.
    Preemptions(usize),
    /// A random sample from shuttle's PCT with depth 3. It can find a violation, but proves nothing.
    Sample {
        /// The seed, which determines the sample.
        seed: u64,
    },
    /// loom: every schedule, and every value that the memory model lets a thread read.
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

/// The limits of a search.
#[derive(Clone, Debug)]
pub struct Limits {
    /// The maximum number of executions.
    pub executions: u64,
    /// The maximum number of steps per execution. An execution that reaches it is truncated, which rules out a proof.
    pub steps: usize,
    /// Set this to stop the search before its next execution.
    pub stop: Arc<AtomicBool>,
    /// The progress, which can be read during the search.
    pub progress: Arc<AtomicU64>,
}

impl Default for Limits {
    fn default() -> Self {
        Self { executions: 200_000, steps: 2_000, stop: Arc::default(), progress: Arc::default() }
    }
}

impl Limits {
    /// Returns the limit that stops the search, if any.
    pub(super) fn ended(&self, executions: u64) -> Option<Reason> {
        self.progress.store(executions, Ordering::Relaxed);
        if self.stop.load(Ordering::Relaxed) {
            return Some(Reason::Interrupted);
        }
        (executions >= self.executions).then_some(Reason::ExecutionLimit(self.executions))
    }
}

/// The verdict of a search, with the trace of a violation. A proof has tried every schedule after the last
/// [`settle`](super::settle).
pub type Verdict = overtake_checker::Verdict<Trace>;

/// The verdict and statistics of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The verdict.
    pub verdict: Verdict,
    /// The number of executions. If there is a violation, the last one found it.
    pub executions: u64,
    /// The total number of steps.
    pub steps: u64,
    /// Steps in the longest execution.
    pub longest: usize,
}

impl Outcome {
    /// Returns the trace of the violation, if any.
    pub fn trace(&self) -> Option<&Trace> {
        match &self.verdict {
            Verdict::Falsified(trace) => Some(trace),
            _ => None,
        }
    }

    /// Whether the verdict is the expected one.
    ///
    /// # Errors
    /// A description of the actual verdict.
    pub fn as_expected(&self, program: &Program) -> Result<(), String> {
        match (program.expected(), &self.verdict) {
            (Expected::Proved, Verdict::Proved) => Ok(()),
            (Expected::Falsified(expected), Verdict::Falsified(trace)) if trace.violates == *expected => Ok(()),
            _ => Err(format!("expected {}, but {self}", program.expected())),
        }
    }

    /// Returns the program's entry in the manifest, with its numbers of executions and steps. For an expected
    /// violation, these are the number of the violating execution and the length of its trace.
    ///
    /// # Errors
    /// A description of the outcome, if it is unexpected.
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

/// Searches the schedules of the program, and reports progress periodically.
pub fn search(program: &Program, engine: Engine, limits: &Limits) -> Outcome {
    search_with_reason(program, engine, limits).0
}

/// Also returns why the search did not cover every schedule.
pub(super) fn search_with_reason(program: &Program, engine: Engine, limits: &Limits) -> (Outcome, Option<Reason>) {
    let (over, is_over) = channel();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let start = Instant::now();
            now_and_then(&is_over, || {
                let (seconds, done) = (start.elapsed().as_secs(), limits.progress.load(Ordering::Relaxed));
                let most = limits.executions;
                let line = format!(
                    "overtake: {:?} has been running for {seconds} s: {done} executions, of at most {most}\n",
                    program.name()
                );
                let _ = std::io::stderr().write_all(line.as_bytes());
            });
        });
        let (tally, reason) = by(program, engine, limits);
        drop(over);
        (outcome(program, engine, tally, reason.as_ref()), reason)
    })
}

fn by(program: &Program, engine: Engine, limits: &Limits) -> (Tally, Option<Reason>) {
    match engine {
        Engine::Loom => loom::search(program, limits),
        Engine::Systematic => systematic(program, limits, None),
        Engine::Preemptions(most) => systematic(program, limits, Some(most)),
        Engine::Sample { seed } => {
            let most = usize::try_from(limits.executions).unwrap_or(usize::MAX).saturating_add(1);
            let (_, tally) = run(program, Sample::new(PctScheduler::new_from_seed(seed, 3, most)), limits);
            let sampled = Reason::Sampled { executions: tally.executions, seed };
            (tally, Some(sampled))
        }
    }
}

fn systematic(program: &Program, limits: &Limits, preemptions: Option<usize>) -> (Tally, Option<Reason>) {
    let (strategy, tally) = run(program, Systematic::new(preemptions), limits);
    let strategy = strategy.borrow();
    let cut = (tally.cut > 0).then_some(Reason::StepLimit { executions: tally.cut, steps: limits.steps });
    let reason = match strategy.exhausted {
        true => cut.or(preemptions.filter(|_| strategy.bounded).map(Reason::PreemptionBound)),
        false => limits.ended(tally.executions).or(cut),
    };
    (tally, reason)
}

/// Judges a search; `incomplete` says why it did not cover every schedule.
fn outcome(program: &Program, engine: Engine, tally: Tally, incomplete: Option<&Reason>) -> Outcome {
    let reached = execution::with(|execution| execution.reached.take());
    let unreached = program.must_happen().iter().copied().find(|goal| !reached.contains(goal)).map(Reason::Unreached);
    let Tally { executions, steps, longest, .. } = tally;
    let verdict = match (tally.violation, incomplete) {
        (_, Some(reason)) if reason.is_refusal() => Verdict::NotCheckable(reason.to_string()),
        (Some(violation), _) => found(program, engine, executions, &violation, tally.trace),
        (None, None) if unreached.is_none() => Verdict::Proved,
        (None, _) => {
            let messages: Vec<_> = incomplete.into_iter().chain(&unreached).map(Reason::to_string).collect();
            Verdict::Inconclusive(messages.join("\n"))
        }
    };
    Outcome { verdict, executions, steps, longest }
}

/// Accepts a finding only if its replay reproduces it.
fn found(program: &Program, engine: Engine, number: u64, violation: &Violation, steps: Vec<String>) -> Verdict {
    let trace = trace(program, violation, steps, format!("{engine}, execution {number}"));
    match engine == Engine::Loom || matches!(verbatim(program, &trace, false).0, Replayed::Violates(_)) {
        true => Verdict::Falsified(trace),
        false => {
            let Violation { property, because } = violation;
            let evidence = format!("a schedule violated {property:?} ({because}), but not when it was repeated");
            Verdict::NotCheckable(Reason::NotDeterministic(evidence).to_string())
        }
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

/// Marks the thread as running a search until it is dropped.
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

/// Runs the program until the strategy ends, a limit is reached or a property is violated.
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
    /// Never dropped, because a random scheduler reports an early drop as a failure.
    scheduler: ManuallyDrop<PctScheduler>,
    executions: u64,
    /// Whether there was a choice.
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
