//! The state of the current execution: its threads, their pending operations and any violation.
//!
//! shuttle and loom run all threads as coroutines on one OS thread, so the state is thread-local. The primitives in
//! [`sync`](crate::sync) write it and the searches read it.

use std::cell::{Cell, RefCell};

use super::Role;
use super::op::{NOTHING, Op, Use, What, life, object, owner_of, place_of};

/// The name of the thread that runs the body of a program.
pub(crate) const MAIN: &str = "main thread";

/// A thread's index in spawn order; 0 is the main thread.
pub(crate) type Task = usize;

pub(crate) struct TaskState {
    pub name: String,
    pub role: Role,
    pub pending: Op,
    /// The operations that follow the pending one, in order.
    pub then: [Option<Op>; 2],
    /// What happens before the thread's next operation.
    pub after: Vec<Use>,
    /// The purpose of the pending operation.
    pub text: Option<String>,
    pub over: bool,
    objects: Vec<(&'static str, Kind)>,
}

/// The kind of an object, which distinguishes a mutex from a condition variable of the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Mutex,
    Condvar,
    Word,
}

/// A locked mutex and its owner.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Held {
    pub mutex: u32,
    pub by: Task,
    /// Whether only parts of the guarded data are locked.
    pub parts: bool,
}

/// What the main thread waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Main {
    Runs,
    /// Waits for quiescence.
    Rest,
    /// Waits for quiescence without exploring alternative schedules.
    Settles,
    /// The rest of the execution is irrelevant.
    Over,
}

/// Explains why threads are blocked, if the cause is known.
pub type Explain = Box<dyn Fn() -> Option<String>>;

/// A property that was violated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The name of the property.
    pub property: &'static str,
    /// A one-sentence explanation.
    pub because: String,
}

#[derive(Default)]
pub(crate) struct State {
    pub tasks: Vec<TaskState>,
    pub violation: Option<Violation>,
    /// Descriptions of the steps so far.
    pub steps: Vec<String>,
    /// Accesses of the current step that have no operation of their own.
    pub used: Vec<Use>,
    /// Mutexes that are locked.
    pub held: Vec<Held>,
}

/// Chooses among named alternatives.
pub(crate) type Chooser = Box<dyn FnMut(usize, &dyn Fn(usize) -> String) -> usize>;

pub(crate) struct Execution {
    /// Whether a search is driving the execution.
    pub searches: Cell<bool>,
    /// Whether it runs under loom, where a panic aborts the execution.
    pub under_loom: Cell<bool>,
    /// Whether all checks are done and the threads may exit.
    pub clearing: Cell<bool>,
    pub current: Cell<Task>,
    pub main: Cell<Main>,
    pub state: RefCell<State>,
    pub chooser: RefCell<Option<Chooser>>,
    /// Hooks that stop daemon threads.
    pub closers: RefCell<Vec<Box<dyn FnOnce()>>>,
    /// Explains why threads wait.
    pub explain: RefCell<Option<Explain>>,
    /// The reachability goals met in any execution of the search.
    pub reached: RefCell<Vec<&'static str>>,
}

thread_local! {
    static EXECUTION: Execution = Execution {
        searches: Cell::default(),
        under_loom: Cell::default(),
        clearing: Cell::default(),
        current: Cell::default(),
        main: Cell::new(Main::Runs),
        state: RefCell::default(),
        chooser: RefCell::default(),
        closers: RefCell::default(),
        explain: RefCell::default(),
        reached: RefCell::default(),
    };
}

pub(crate) fn with<T>(f: impl FnOnce(&Execution) -> T) -> T {
    EXECUTION.with(f)
}

impl Execution {
    /// Starts a new execution.
    pub fn reset(&self) {
        self.current.set(0);
        self.main.set(Main::Runs);
        self.clearing.set(false);
        self.closers.borrow_mut().clear();
        self.explain.borrow_mut().take();
        *self.state.borrow_mut() = State { tasks: vec![TaskState::new(MAIN.into(), Role::Daemon)], ..State::default() };
    }

    /// Announces the current thread's next operation.
    pub fn announce(&self, op: Op) {
        let mut state = self.state.borrow_mut();
        let current = self.current.get();
        let by_parts = state.held.iter().any(|held| held.parts && held.by == current);
        if by_parts && !op.what.may_stand_among_parts() {
            drop(state);
            panic!(
                "a thread that has locked a mutex by parts does more than unlock it ({:?}): see `lock_parts`",
                op.what
            );
        }
        if let Some(task) = state.tasks.get_mut(current) {
            task.pending = op;
            task.then = [None; 2];
            task.text = None;
        }
    }

    /// Like [`announce`](Self::announce), and records the operation's purpose.
    pub fn announce_for(&self, op: Op, text: String) {
        self.announce(op);
        if let Some(task) = self.state.borrow_mut().tasks.get_mut(self.current.get()) {
            task.text = Some(text);
        }
    }

    /// Records that a mutex is locked.
    pub fn hold(&self, mutex: u32, parts: bool) {
        if self.searches.get() {
            let by = self.current.get();
            self.state.borrow_mut().held.push(Held { mutex, by, parts });
        }
    }

    /// Records an access that has no operation of its own.
    pub fn uses(&self, used: Use) {
        if self.searches.get() {
            self.state.borrow_mut().used.push(used);
        }
    }

    /// Queues the operations that follow the announced one.
    pub fn then(&self, ops: [Op; 2]) {
        if let Some(task) = self.state.borrow_mut().tasks.get_mut(self.current.get()) {
            task.then = ops.map(Some);
        }
    }

    /// Records a thread's start under shuttle.
    pub fn start(&self, task: Task, name: String, role: Role) {
        if !self.searches.get() {
            return;
        }
        let mut state = self.state.borrow_mut();
        assert_eq!(state.add(name, role), task, "threads are started through `Shuttle`");
        state.tasks[task].after.push(Use::follows(life(task)));
        state.used.push(Use::first(life(task)));
    }

    /// Records the current thread's exit under shuttle.
    pub fn end(&self) {
        if self.searches.get() {
            let current = self.current.get();
            let mut state = self.state.borrow_mut();
            state.used.push(Use::first(life(current)));
            state.tasks[current].over = true;
        }
    }

    /// Allocates an ID for a new object of the current thread.
    pub fn object(&self, name: &'static str, kind: Kind) -> u32 {
        let current = self.current.get();
        match self.state.borrow_mut().tasks.get_mut(current) {
            Some(task) if self.searches.get() => {
                task.objects.push((name, kind));
                object(current, task.objects.len() - 1)
            }
            _ => NOTHING,
        }
    }

    /// Chooses among named alternatives.
    pub fn choose(&self, among: usize, names: &dyn Fn(usize) -> String) -> usize {
        match &mut *self.chooser.borrow_mut() {
            Some(chooser) if among > 1 && !self.clearing.get() && self.main.get() != Main::Settles => {
                chooser(among, names)
            }
            _ => 0,
        }
    }

    /// The name of the current thread.
    pub fn name(&self) -> String {
        self.state.borrow().tasks.get(self.current.get()).map_or(String::new(), |task| task.name.clone())
    }

    /// The threads of the program that have not ended.
    pub fn waiting(&self) -> Vec<String> {
        let waits = |task: &&TaskState| task.role == Role::Program && !task.over;
        self.state.borrow().tasks.iter().filter(waits).map(|task| task.name.clone()).collect()
    }
}

impl TaskState {
    pub fn new(name: String, role: Role) -> Self {
        let pending = Op::new(What::Begin);
        Self { name, role, pending, then: [None; 2], after: Vec::new(), text: None, over: false, objects: Vec::new() }
    }
}

impl State {
    /// Adds a thread.
    pub fn add(&mut self, name: String, role: Role) -> Task {
        let name = self.unique(name);
        self.tasks.push(TaskState::new(name, role));
        self.tasks.len() - 1
    }

    /// Whether the thread is about to lock a mutex that is locked.
    pub fn is_shut_out(&self, task: Task) -> bool {
        let held = |mutex| self.held.iter().any(|held| held.mutex == mutex);
        let waits = |it: &TaskState| !it.over && it.pending.what == What::Lock && held(it.pending.on());
        self.tasks.get(task).is_some_and(waits)
    }

    /// Describes a thread's pending operation.
    pub fn describe(&self, task: Task) -> String {
        let it = &self.tasks[task];
        if let Some(text) = &it.text {
            return format!("{}: {text}", it.name);
        }
        let on = || self.name(it.pending.on(), task);
        let does = match it.pending.what {
            What::Begin => "begins".into(),
            What::Lock => format!("locks {}", on()),
            What::Unlock => format!("unlocks {}", on()),
            What::Wait => format!("waits on {}", on()),
            What::Wake => format!("wakes on {}", on()),
            What::Notify => format!("notifies {}", on()),
            What::Read => format!("reads {}", on()),
            What::Write => format!("writes {}", on()),
            What::Park => "parks".into(),
            What::Parked => "is unparked".into(),
            What::Unpark => format!("unparks {}", on()),
            What::Spawn => "starts a thread".into(),
            What::Join => format!("waits for the end of {}", on()),
            What::Yield => "goes on".into(),
            What::Pass => "its time is up".into(),
        };
        format!("{}: {does}", it.name)
    }

    /// Makes a thread name unique by numbering duplicates.
    fn unique(&self, name: String) -> String {
        let taken = |name: &str| self.tasks.iter().any(|task| task.name == name);
        if !taken(&name) {
            return name;
        }
        (2..).map(|number| format!("{name} {number}")).find(|name| !taken(name)).unwrap_or(name)
    }

    /// The name of an object as seen by the thread that uses it. Objects of other threads, except the main thread, are
    /// qualified by their owner. Duplicates are numbered in creation order, so names do not depend on the schedule.
    fn name(&self, object: u32, by: Task) -> String {
        let owner = owner_of(object);
        let Some(task) = self.tasks.get(owner) else { return "something".into() };
        let Some(at) = place_of(object) else { return task.name.clone() };
        let Some(own) = task.objects.get(at) else { return "something".into() };
        let mut name = own.0.to_owned();
        let before = task.objects[..at].iter().filter(|other| *other == own).count();
        if before > 0 {
            name = format!("{name} {}", before + 1);
        }
        match owner {
            0 => format!("the {name}"),
            _ if owner == by => format!("its {name}"),
            _ => format!("the {name} of {}", task.name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_and_objects_of_one_name_are_told_apart() {
        let mut state = State::default();
        for name in ["main", "worker", "worker", "worker 2", "worker"] {
            state.add(name.into(), Role::Program);
        }
        let names: Vec<&str> = state.tasks.iter().map(|task| &*task.name).collect();
        assert_eq!(names, ["main", "worker", "worker 2", "worker 2 2", "worker 3"]);
        state.tasks[0].objects = vec![("lists", Kind::Mutex), ("lists", Kind::Condvar), ("lists", Kind::Mutex)];
        state.tasks[1].objects = vec![("lists", Kind::Mutex)];
        for (by, what, on, expected) in [
            (1, What::Lock, object(0, 0), "worker: locks the lists"),
            (1, What::Notify, object(0, 1), "worker: notifies the lists"),
            (1, What::Lock, object(0, 2), "worker: locks the lists 2"),
            (1, What::Lock, object(1, 0), "worker: locks its lists"),
            (2, What::Lock, object(1, 0), "worker 2: locks the lists of worker"),
        ] {
            state.tasks[by].pending = Op::of(what, on);
            assert_eq!(state.describe(by), expected);
        }
    }
}
