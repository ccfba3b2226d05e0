//! The scheduler that shuttle is given: it decides which threads may go on, and asks a strategy which of them does.

use std::cell::RefCell;
use std::rc::Rc;

use shuttle::scheduler::{Schedule, Scheduler, Task as ShuttleTask, TaskId};

use super::search::Limits;
use crate::sync::execution::{self, Chooser, Execution, Main, State, Task, TaskState, Violation};
use crate::sync::op::{Use, What};

/// A moment at which one of several threads may go on.
pub(crate) struct Decision<'a> {
    /// Those that may, never none. The present thread stands first if it may.
    pub options: &'a [Task],
    /// The thread that ran last.
    pub current: Task,
    /// Whether it asked for others to go first.
    pub yields: bool,
    /// What they are about to do.
    pub state: &'a State,
    /// shuttle's own view of all that could run, in the order of the threads.
    pub runnable: &'a [&'a ShuttleTask],
}

impl Decision<'_> {
    /// Whether the present thread may go on.
    pub fn may_stay(&self) -> bool {
        self.options[0] == self.current
    }
}

/// Picks the schedules.
pub(crate) trait Strategy {
    /// Whether there is to be another execution.
    fn begin(&mut self) -> bool;
    /// The thread that goes on. `None` ends the execution.
    fn pick(&mut self, at: &Decision<'_>) -> Option<Task>;
    /// One of so many, each with a name.
    fn number(&mut self, among: usize, names: &dyn Fn(usize) -> String) -> usize;
    /// The last step uses this too.
    fn uses(&mut self, _: Use) {}
    /// Nothing was left to happen: whatever comes now comes after all that was before. These threads want locks that are held.
    fn at_rest(&mut self, _: Vec<(Task, Vec<Use>)>) {}
}

/// What came of a search.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub executions: u64,
    /// Steps in all executions.
    pub steps: u64,
    pub longest: usize,
    /// Executions that reached the limit of steps.
    pub cut: u64,
    pub violation: Option<Violation>,
    /// The steps of the execution that violates something.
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

    /// Another execution begins.
    pub fn begin(&mut self) {
        self.executions += 1;
        self.trace.clear();
        execution::with(Execution::reset);
    }
}

/// Executions that may be cut off before a search gives up: each costs memory that is not given back.
const MOST_CUT: u64 = 64;

pub(crate) struct SearchScheduler<S> {
    pub strategy: Rc<RefCell<S>>,
    pub tally: Rc<RefCell<Tally>>,
    limits: Limits,
    options: Vec<Task>,
    /// The last operation of the thread that runs.
    last: What,
    /// Steps of the present execution in which the order does not matter.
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

/// Whether the thread may do the operation at once after what it has done last, since nothing that others do in between
/// makes a difference.
///
/// To unlock can be as early as one likes: what others could do before, they can do before the lock or after. And a thread
/// that has just locked a monitor may as well go to sleep on it: a notification in between could have come before.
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
