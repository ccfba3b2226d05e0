//! The code of one client.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use overtake_platform::sandbox;

use super::closure::Closure;
use super::hosted::{Ends, HIGH_STREAM, HostedRunner, LOW_STREAM, Machine};
use super::model::ModelRunner;
use super::process::ProcessRunner;
use super::{Profile, ProgramError, Runner, Shortcut, Shortcuts};
use crate::bounds::PROCESS_STREAMS;
use crate::client::context::Context;
use crate::client::deployment::Deployment;
use crate::client::learnt::{Learnt, Setup};
use overtake_stores::server::ServerSet;

/// The return type of a program: `()`, or a `Result` whose error is reported as a failure.
pub trait ProgramResult {
    /// Converts the value to a result with an error message.
    fn into_outcome(self) -> Result<(), String>;
}

impl ProgramResult for () {
    fn into_outcome(self) -> Result<(), String> {
        Ok(())
    }
}

impl<E: fmt::Display> ProgramResult for Result<(), E> {
    fn into_outcome(self) -> Result<(), String> {
        self.map_err(|e| e.to_string())
    }
}

/// The closure as a process. All copies of the program share it, and with it the cache of its runs.
#[derive(Default)]
struct Forked {
    /// One for a closure that has moved by itself, and one for a closure that asks for processes.
    runners: [OnceLock<Arc<dyn Runner>>; 2],
    /// Whether a run has shown that the closure needs a process.
    is_needed: AtomicBool,
}

/// The code of one client, ready to be run from its start as often as needed.
#[derive(Clone)]
pub struct Program {
    pub(crate) name: Arc<str>,
    runner: Arc<dyn Runner>,
    /// Creates the program that runs the closure in processes.
    fork: Option<fn(&Self) -> Self>,
    is_in_processes: bool,
    forked: Arc<Forked>,
    /// The code, if it is a closure, so that [`on`](Self::on) can give it to another runner.
    closure: Option<Closure>,
    connected: bool,
    /// Whether its clients may share the machine with others.
    pub(crate) has_rivals: bool,
    pub(crate) deployment: Deployment,
    /// Those that its runs may take.
    pub(crate) shortcuts: Shortcuts,
    /// The facts that earlier runs have revealed.
    pub(crate) learnt: Arc<Learnt>,
    /// The programs that replace it in serial orders.
    stand_ins: Vec<Program>,
    /// Whether its runs report the source line of each request.
    pub(crate) reports_origins: bool,
    /// The index of its clients' group. Unlike that of the program, it is the same for all that run the same code.
    pub(super) group: u16,
    /// Set if its clients are background workers.
    idle_time: Option<u64>,
}

#[doc(hidden)]
impl Program {
    /// The same program for the group of clients with this index.
    pub fn in_group(self, group: u16) -> Self {
        Self { group, ..self }
    }

    /// Makes its clients background workers, which are idle after this many milliseconds without a change.
    pub fn in_background(self, idle_time: u64) -> Self {
        Self { idle_time: Some(idle_time), ..self }
    }

    /// The time given to [`in_background`](Self::in_background).
    pub fn idle_time(&self) -> Option<u64> {
        self.idle_time
    }
}

impl Program {
    /// Wraps an `async fn(Context)`.
    pub fn new<F, Fut>(name: impl Into<Arc<str>>, body: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        let closure = Closure::new(body);
        Self { closure: Some(closure.clone()), ..Self::with_runner(name, Arc::new(ModelRunner(closure))) }
    }

    /// A program whose clients are operating-system processes, each of which a future of `driver` runs.
    #[doc(hidden)]
    pub fn external(name: impl Into<Arc<str>>, driver: impl Fn(Context) -> Ends + Send + Sync + 'static) -> Self {
        Self::with_runner(name, Arc::new(ProcessRunner::new(Closure::new(driver))))
    }

    /// The program's code, if it is a closure.
    #[doc(hidden)]
    pub fn code(&self) -> Option<impl Fn(Context) -> Ends + Send + Sync + use<>> {
        self.closure.clone().map(|closure| move |ctx| closure.call(ctx))
    }

    /// Lets the closure run in the processes that `fork` provides: at once, or when it turns out to need them.
    #[doc(hidden)]
    pub fn or_forked(self, fork: fn(&Self) -> Self, is_at_once: bool) -> Self {
        Self { fork: self.closure.is_some().then_some(fork), is_in_processes: is_at_once, ..self }
    }

    /// Whether the user has asked for processes, and thereby allows the closure to change files and start programs.
    #[doc(hidden)]
    pub fn asks_for_processes(&self) -> bool {
        self.is_in_processes
    }

    /// Whether it is production code in this executable, on a thread or in a forked process.
    #[doc(hidden)]
    pub fn is_production_closure(&self) -> bool {
        self.closure.is_some() && self.profile().shared_clock
    }

    /// Runs the closure in processes from now on, if it can, and returns the error that restarts the search.
    pub(crate) fn move_to_processes(&self) -> Option<ProgramError> {
        self.fork?;
        self.forked.is_needed.store(true, Ordering::Relaxed);
        Some(ProgramError::LearntMore { program: self.name().into() })
    }

    pub(crate) fn runner(&self) -> &dyn Runner {
        match self.fork.filter(|_| self.is_in_processes || self.forked.is_needed.load(Ordering::Relaxed)) {
            Some(fork) => {
                let runner = &self.forked.runners[usize::from(self.is_in_processes)];
                &**runner.get_or_init(|| sandbox::outside(|| fork(self).runner))
            }
            None => &*self.runner,
        }
    }

    /// The facts that decide how a run is set up. Runs from before a change are not comparable with later ones.
    pub(crate) fn setup(&self) -> Setup {
        self.learnt.setup(self.profile().is_process)
    }

    /// A program whose clients the given runner runs.
    #[doc(hidden)]
    pub fn with_runner(name: impl Into<Arc<str>>, runner: Arc<dyn Runner>) -> Self {
        Self {
            name: name.into(),
            runner,
            fork: None,
            is_in_processes: false,
            forked: Arc::default(),
            closure: None,
            connected: true,
            has_rivals: true,
            deployment: Deployment::default(),
            shortcuts: Shortcuts::NONE,
            learnt: Arc::default(),
            stand_ins: Vec::new(),
            reports_origins: false,
            group: 0,
            idle_time: None,
        }
    }

    /// In serial orders, each of these programs is tried in place of this one. They make its calls one after another.
    #[doc(hidden)]
    pub fn with_stand_ins(self, stand_ins: Vec<Self>) -> Self {
        Self { stand_ins, ..self }
    }

    /// Whether other programs replace it in serial orders.
    #[doc(hidden)]
    pub fn has_stand_ins(&self) -> bool {
        !self.stand_ins.is_empty()
    }

    /// The [stand-ins](Self::with_stand_ins), each with this program's servers and random numbers.
    #[doc(hidden)]
    pub fn stand_ins(&self) -> impl Iterator<Item = Self> {
        self.stand_ins.iter().map(|other| Self {
            name: other.name.clone(),
            runner: other.runner.clone(),
            stand_ins: Vec::new(),
            ..self.detached()
        })
    }

    /// Declares whether the scenario has several clients, or several lives of one.
    #[doc(hidden)]
    pub fn with_rivals(self, has_rivals: bool) -> Self {
        Self { has_rivals, ..self }
    }

    /// Lets its runs take these shortcuts, for as long as the client cannot tell.
    #[doc(hidden)]
    pub fn with_shortcuts(self, shortcuts: Shortcuts) -> Self {
        Self { shortcuts, ..self }
    }

    /// Whether its runs have taken this shortcut, and still do.
    #[doc(hidden)]
    pub fn relies_on(&self, shortcut: Shortcut) -> bool {
        self.learnt.relies_on(shortcut)
    }

    /// Whether its runs share their imports with runs that have other random numbers or another start time.
    #[doc(hidden)]
    pub fn shares_imports(&self) -> bool {
        self.relies_on(Shortcut::Imports) && (self.draws_numbers() || self.reads_wall_clock())
    }

    /// Makes all further runs exact in this respect.
    #[doc(hidden)]
    pub fn give_up(&self, shortcut: Shortcut) {
        self.learnt.refuted.insert(shortcut);
    }

    /// A copy that knows what this program knows, and from then on learns by itself.
    #[doc(hidden)]
    pub fn detached(&self) -> Self {
        Self { learnt: Arc::new(self.learnt.detached()), ..self.clone() }
    }

    /// A copy that knows nothing about the program's earlier runs, except for its constants.
    #[doc(hidden)]
    pub fn unlearnt(&self) -> Self {
        Self { learnt: Arc::new(self.learnt.constants_only()), ..self.clone() }
    }

    /// Declares that the ids which the setup has sent or received are constants for this program.
    #[doc(hidden)]
    pub fn inherit_constants(&self, setup: &Self) {
        self.learnt.provenance.inherit_from_setup(&setup.learnt.provenance);
    }

    /// How many of its ids were taken for generated ones, and turned out to be constants.
    #[doc(hidden)]
    pub fn corrected_ids(&self) -> usize {
        self.learnt.constants()
    }

    /// Declares that the world has no ZooKeeper.
    pub fn without_zookeeper(mut self) -> Self {
        self.deployment.lacks_zookeeper = true;
        self.unconnected()
    }

    pub(crate) fn has_zookeeper(&self) -> bool {
        !self.deployment.lacks_zookeeper
    }

    /// Knows which stores there are, and whether calls to them may be sent again.
    pub(crate) fn with_stores(mut self, stores: &ServerSet, repeats: bool, duplicates: bool) -> Self {
        self.deployment = self.deployment.with_stores(stores, repeats, duplicates);
        self
    }

    /// Starts without a session; the program opens one itself.
    pub fn unconnected(mut self) -> Self {
        self.connected = false;
        self
    }

    /// Runs the program as a hosted client, with its own runtime and libraries.
    #[doc(alias = "hosted")]
    pub fn on(self, machine: Machine) -> Self {
        let Some(closure) = self.closure.clone() else { return self };
        Self { runner: Arc::new(HostedRunner { closure, runtime: machine }), ..self }
    }

    /// Whether the program depends on hash map order. Each client then has its own order.
    pub fn orders_maps(&self) -> bool {
        self.learnt.depends_on_hash_order()
    }

    /// Whether the program was found to depend on random numbers other than ids. Each client then needs its own
    /// program, because their streams differ.
    pub fn draws_numbers(&self) -> bool {
        self.learnt.draws()
    }

    /// The streams of random numbers under which the program is checked.
    #[doc(hidden)]
    pub fn streams(&self) -> Vec<u64> {
        // No seed is known that makes the generators of other runtimes start with an extreme.
        if self.profile().is_process {
            return (0..if self.learnt.draws_only_ids() { 1 } else { PROCESS_STREAMS.get() }).collect();
        }
        let sampled = match () {
            () if self.learnt.draws_only_ids() => 1,
            // Two clients may have the same order of a hash map under one stream.
            () if self.learnt.depends_on_hash_order() => 6,
            () => 3,
        };
        let extremes = self.learnt.has_drawn().then_some([LOW_STREAM, HIGH_STREAM]);
        (0..sampled).chain(extremes.into_iter().flatten()).collect()
    }

    /// Switches the program to this stream of random numbers.
    #[doc(hidden)]
    pub fn select_stream(&self, stream: u64) {
        self.learnt.stream.store(stream, Ordering::Relaxed);
    }

    /// Whether the program has drawn random numbers other than ids.
    #[doc(hidden)]
    pub fn has_drawn(&self) -> bool {
        self.learnt.has_drawn()
    }

    /// Whether the program has drawn random bytes that have no extreme values, such as the keys of a hasher.
    #[doc(hidden)]
    pub fn has_drawn_keys(&self) -> bool {
        self.learnt.has_drawn_keys()
    }

    /// For each port of a server, the host names under which the program has reached it.
    #[doc(hidden)]
    pub fn hosts(&self) -> BTreeMap<u16, BTreeSet<String>> {
        self.learnt.hosts()
    }

    /// Whether the program has read the wall clock.
    #[doc(hidden)]
    pub fn reads_wall_clock(&self) -> bool {
        self.learnt.reads_wall_clock()
    }

    /// Whether the program has asked a server for its connections.
    #[doc(hidden)]
    pub fn lists_connections(&self) -> bool {
        self.learnt.lists_connections()
    }

    /// Gives each client its true wall clock, without waiting for evidence that it matters.
    #[doc(hidden)]
    pub fn assume_wall_clock(&self) {
        self.learnt.learn_wall_clock();
    }

    /// Switches the program to another stream of random numbers.
    pub fn draw_others(&self) {
        self.learnt.stream.fetch_add(1, Ordering::Relaxed);
    }

    /// An independent copy that draws from this stream of random numbers; `None` if the program has drawn none.
    #[doc(hidden)]
    pub fn with_stream(&self, stream: u64) -> Option<Self> {
        if !self.learnt.has_drawn() && !self.learnt.draws() {
            return None;
        }
        let copy = self.unlearnt();
        copy.learnt.refuted.extend(self.learnt.refuted.get());
        copy.learnt.learn_draws();
        copy.learnt.stream.store(stream, Ordering::Relaxed);
        Some(copy)
    }

    /// Whether a background task was seen to write after the program had returned.
    pub fn writes_after_its_end(&self) -> bool {
        self.learnt.writes_late.load(Ordering::Relaxed)
    }

    /// Whether the program starts with an open session.
    pub fn starts_connected(&self) -> bool {
        self.connected
    }

    /// The name that messages use.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The capabilities of its runner.
    #[doc(hidden)]
    pub fn profile(&self) -> Profile {
        self.runner().profile()
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Program").field(&self.name).finish()
    }
}
