//! The scheduler for shuttle. It computes the enabled threads, and lets a strategy pick one.

use std::cell::RefCell;
use std::rc::Rc;

use shuttle::scheduler::{Schedule, Scheduler, Task as ShuttleTask, TaskId};

use super::search::Limits;
use crate::sync::execution::{self, Chooser, Execution, Main, State, Task, TaskState, Violation};
use crate::sync::op::{Use, What};

/// A scheduling point.
pub(crate) struct Decision<'a> {
    /// The enabled threads, at least one. The current thread is first if it is enabled.
    pub options: &'a [Task],
    /// The thread that ran last.
    pub current: Task,
    /// Whether it has yielded.
    pub yields: bool,
    /// The threads' pending operations.
    pub state: &'a State,
    /// The threads that shuttle considers runnable, in order.
    pub runnable: &'a [&'a ShuttleTask],
}

impl Decision<'_> {
    /// Whether the current thread is enabled.
    pub fn may_stay(&self) -> bool {
        self.options[0] == self.current
    }
}

/// Picks the schedules.
pub(crate) trait Strategy {
    /// Whether to start another execution.
    fn begin(&mut self) -> bool;
    /// Picks the next thread. `None` ends the execution.
    fn pick(&mut self, at: &Decision<'_>) -> Option<Task>;
    /// Picks one of several named alternatives.
    fn number(&mut self, among: usize, names: &dyn Fn(usize) -> String) -> usize;
    /// Records another access of the last step.
    fn uses(&mut self, _: Use) {}
    /// Records quiescence, which orders all later steps after all earlier ones. The given threads are blocked on locks.
    fn at_rest(&mut self, _: Vec<(Task, Vec<Use>)>) {}
}

/// The statistics of a search.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub executions: u64,
    /// Steps in all executions.
    pub steps: u64,
    pub longest: usize,
    /// Executions that reached the limit of steps.
    pub cut: u64,
    pub violation: Option<Violation>,
    /// The steps of the violating execution.
    pub trace: Vec<String>,
}

impl Tally {
    /// The last execution ended, perhaps by a panic.
    pub fn finish(&mut self) {
        execution::with(|execution| {
            let state = &mut *execution.state.borrow_mut();
            self.steps += state.steps.len() as u64;
            self.longest = self.longest.max(state.steps.len());
            if !state.steps.is_empty() || state.violation.is_some() {
                self.trace = std::mem::take(&mut state.steps);
                self.violation = state.violation.take();
            }
        });
    }

    /// Starts another execution.
    pub fn begin(&mut self) {
        self.executions += 1;
        self.trace.clear();
        execution::with(Execution::reset);
    }
}

/// The number of truncated executions after which a search gives up, because each one leaks memory.
const MOST_CUT: u64 = 64;

pub(crate) struct SearchScheduler<S> {
    pub strategy: Rc<RefCell<S>>,
    pub tally: Rc<RefCell<Tally>>,
    limits: Limits,
    options: Vec<Task>,
    /// The last operation of the running thread.
    last: What,
    /// The steps of the current execution whose order does not matter.
    settling: usize,
}

impl<S: Strategy + 'static> SearchScheduler<S> {
    pub fn new(strategy: S, limits: Limits) -> Self {
        let strategy = Rc::new(RefCell::new(strategy));
        Self { strategy, tally: Rc::default(), limits, options: Vec::new(), last: What::Begin, settling: 0 }
    }

    /// Lets the strategy choose.
    pub fn chooser(&self) -> Chooser {
        let strategy = self.strategy.clone();
        Box::new(move |among, names| {
            let number = strategy.borrow_mut().number(among, names);
            execution::with(|execution| {
                let step = format!("{}: {}", execution.name(), names(number));
                execution.state.borrow_mut().steps.push(step);
            });
            number
        })
    }

    /// The next thread, or `None` for the end of the execution.
    fn next(&mut self, execution: &Execution, runnable: &[&ShuttleTask], current: Task, yields: bool) -> Option<Task> {
        let mut state = execution.state.borrow_mut();
        let id = |task: &&ShuttleTask| usize::from(task.id());
        if execution.clearing.get() {
            let other = runnable.iter().find(|task| id(task) != 0 && task.runnable());
            return Some(other.map_or(0, id));
        }
        if state.violation.is_some() || execution.main.get() == Main::Over {
            return None;
        }
        let mut strategy = self.strategy.borrow_mut();
        for used in state.used.drain(..) {
            strategy.uses(used);
        }
        // What the main thread does itself happens in one order, before anybody else goes on.
        let main = runnable.first().is_some_and(|task| id(task) == 0 && task.runnable());
        if main && execution.main.get() == Main::Runs {
            return Some(0);
        }
        // A parked thread is on shuttle's list because it might wake up for no reason: every program here looks again.
        self.options.clear();
        // Nor is it of interest to try a lock that is held: one waits until it is free.
        let may = |task: &&&ShuttleTask| id(task) != 0 && task.runnable() && !state.is_shut_out(id(task));
        self.options.extend(runnable.iter().filter(may).map(id));
        if self.options.is_empty() {
            execution.main.set(Main::Runs);
            let shut_out = (1..state.tasks.len()).filter(|task| state.is_shut_out(*task));
            let wanted = |it: &TaskState| it.after.iter().copied().chain(it.pending.uses).collect();
            strategy.at_rest(shut_out.map(|task| (task, wanted(&state.tasks[task]))).collect());
            return Some(0);
        }
        if let Some(&task) = self.options.iter().find(|task| state.tasks[**task].pending.is_silent()) {
            return Some(task);
        }
        if self.options.contains(&current) && goes_on(state.tasks[current].pending.what, self.last) {
            return Some(current);
        }
        if execution.main.get() == Main::Settles {
            self.settling += 1;
            if self.settling >= self.limits.steps {
                self.tally.borrow_mut().cut += 1;
                return None;
            }
            let stays = self.options.contains(&current);
            return Some(if stays && !yields { current } else { self.options[0] });
        }
        if state.steps.len() >= self.limits.steps {
            self.tally.borrow_mut().cut += 1;
            return None;
        }
        if let Some(at) = self.options.iter().position(|task| *task == current) {
            self.options[..=at].rotate_right(1);
        }
        let decision = Decision { options: &self.options, current, yields, state: &state, runnable };
        let task = strategy.pick(&decision)?;
        let step = state.describe(task);
        state.steps.push(step);
        Some(task)
    }
}

/// Whether the operation can follow the thread's previous one without a scheduling point.
///
/// An unlock can happen as early as possible, because other threads can run before the lock or after the unlock
/// instead. A thread that has just locked a monitor can wait on it at once, because a notification in between could
/// have come earlier.
fn goes_on(next: What, last: What) -> bool {
    next == What::Unlock || next == What::Wait && last == What::Lock
}

impl<S: Strategy + 'static> Scheduler for SearchScheduler<S> {
    fn new_execution(&mut self) -> Option<Schedule> {
        let mut tally = self.tally.borrow_mut();
        tally.finish();
        let enough = tally.cut >= MOST_CUT || self.limits.ended(tally.executions).is_some();
        if tally.violation.is_some() || enough || !self.strategy.borrow_mut().begin() {
            return None;
        }
        tally.begin();
        self.settling = 0;
        Some(Schedule::new(0))
    }

    fn next_task(&mut self, runnable: &[&ShuttleTask], current: Option<TaskId>, yields: bool) -> Option<TaskId> {
        execution::with(|execution| {
            let task = self.next(execution, runnable, current.map_or(0, usize::from), yields)?;
            let mut state = execution.state.borrow_mut();
            let state = &mut *state;
            if let Some(it) = state.tasks.get_mut(task) {
                let op = it.pending;
                self.last = op.what;
                // From here on it is free: nobody else goes before it is.
                let freed = match op.what {
                    What::Unlock => Some(op.on()),
                    What::Wait => Some(op.uses[1].of),
                    _ => None,
                };
                if let Some(at) = freed.and_then(|mutex| state.held.iter().position(|held| held.mutex == mutex)) {
                    state.held.swap_remove(at);
                }
                match op.is_silent() {
                    true => it.after.extend(op.uses),
                    false => {
                        state.used.append(&mut it.after);
                        state.used.extend(op.uses);
                    }
                }
                if let Some(then) = it.then[0].take() {
                    it.pending = then;
                    it.then[0] = it.then[1].take();
                    it.text = None;
                }
            }
            execution.current.set(task);
            Some(TaskId::from(task))
        })
    }

    fn next_u64(&mut self) -> u64 {
        // Programs choose through `Threads::choose`.
        0
    }
}
