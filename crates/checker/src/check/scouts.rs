//! Runs the clients' processes on the cores that a search of production code leaves idle.
//!
//! That search has one thread, so that its budgets end at the same state every time. A *scout* explores the same level
//! in a world of its own, depth first and in a random order, as in swarm verification (Holzmann et al., 2008), and
//! then rehearses the verification of its histories. It decides nothing. The worlds share only the cache of each
//! command's turns, in which the search then finds what the scout has run.

use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Condvar, Mutex};
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use overtake_platform::panics;
use overtake_sim::program::{End, Program};
use overtake_sim::runner::Allowance;
use overtake_sim::time::Rng;
use overtake_sim::world::{Config, Engine, Reductions, Selection, World};
use rustc_hash::FxHashSet;

use crate::search::Limits;
use crate::search::table::fingerprint;

/// Every scout computes the states again, so more of them add little.
const MAX_SCOUTS: usize = 7;
/// A search that ends sooner is not joined.
const HEAD_START: Duration = Duration::from_millis(20);
/// A scout leaves a level once it has spent this much longer on known turns and on states than on new turns.
const MAX_WASTE: Duration = Duration::from_millis(300);

/// One search of a level.
struct Mission {
    config: Config,
    selection: Selection,
    reductions: Reductions,
    /// The observations that the search may add.
    budget: u64,
    is_over: Mutex<bool>,
    ended: Condvar,
}

impl Mission {
    fn ends_within(&self, time: Duration) -> bool {
        let is_over = self.is_over.lock().expect("mission");
        *self.ended.wait_timeout_while(is_over, time, |is_over| !*is_over).expect("mission").0
    }
}

/// Recalls the scouts when it is dropped.
pub(super) struct Recall(Option<Arc<Mission>>);

impl Drop for Recall {
    fn drop(&mut self) {
        if let Some(mission) = &self.0 {
            *mission.is_over.lock().expect("mission") = true;
            mission.ended.notify_all();
        }
    }
}

/// The scouts of one world. Dropping them ends their threads and their running processes.
pub(super) struct Scouts {
    end: End,
    threads: Vec<(Sender<Arc<Mission>>, JoinHandle<()>)>,
}

impl Scouts {
    pub fn new(world: &World, limits: &Limits) -> Self {
        let (end, count) = (End::default(), if can_speculate(world) { limits.threads.saturating_sub(1) } else { 0 });
        let start = |number: usize| {
            let (sender, missions) = channel();
            let scout =
                Scout { allowance: Allowance::speculative(end.clone(), limits.memory), rng: Rng::new(number as u64) };
            let run = move || _ = panics::catch(|| scout.run(&missions));
            Some((sender, Builder::new().name("overtake scout".into()).spawn(run).ok()?))
        };
        let threads = (0..count.min(MAX_SCOUTS)).map_while(start).collect();
        Self { end, threads }
    }

    /// Sends the scouts into the world's current selection.
    pub fn send(&self, world: &World, reductions: Reductions) -> Recall {
        let Some(selection) = world.selection().filter(|_| !self.threads.is_empty()) else { return Recall(None) };
        let mut config = world.config().clone();
        config.programs = config.programs.iter().map(Program::detached).collect();
        let budget = selection.max_observed.saturating_sub(world.automaton().observed());
        let (selection, is_over, ended) = (Selection::clone(&selection), Mutex::new(false), Condvar::new());
        let mission = Arc::new(Mission { config, selection, reductions, budget, is_over, ended });
        // A scout whose world has failed is gone.
        self.threads.iter().for_each(|(sender, _)| _ = sender.send(mission.clone()));
        Recall(Some(mission))
    }
}

impl Drop for Scouts {
    fn drop(&mut self) {
        self.end.stop.store(true, Ordering::Relaxed);
        for (sender, thread) in self.threads.drain(..) {
            drop(sender);
            _ = thread.join();
        }
    }
}

/// Closures share the statics of this process, and a real server serves one world at a time.
fn can_speculate(world: &World) -> bool {
    let is_command = |program: &Program| program.profile().is_process && !program.is_production_closure();
    world.config().programs.iter().all(is_command) && !world.config().stores.has_real()
}

struct Scout {
    allowance: Allowance,
    rng: Rng,
}

impl Scout {
    /// Ends at the first error. The search meets it too, if it is within the bounds.
    fn run(mut self, missions: &Receiver<Arc<Mission>>) {
        let mut world = None;
        for mission in missions.iter().filter(|mission| !mission.ends_within(HEAD_START)) {
            let build = || World::with_clock_until(mission.config.clone(), mission.selection.bounds, None);
            let world = world.get_or_insert_with(|| self.allowance.clone().around(build));
            let rehearse = || world.automaton().rehearse_verification(&|| mission.ends_within(Duration::ZERO));
            // A new world has only its roots, so this starts the runtime for the verification.
            rehearse();
            self.explore(world, &mission);
            rehearse();
            // The search needs the room for its own parked clients.
            world.automaton().unpark();
            if world.error().is_some() {
                return;
            }
        }
    }

    fn explore(&mut self, world: &World, mission: &Mission) {
        let mut selection = mission.selection.clone();
        selection.max_observed = world.automaton().observed().saturating_add(mission.budget);
        world.select(selection);
        let (start, before, allowance) = (Instant::now(), self.allowance.new_work(), self.allowance.clone());
        let is_useful = || start.elapsed() < MAX_WASTE + 2 * (allowance.new_work() - before);
        let mut engine = Engine::new(world, mission.reductions);
        let (mut stack, mut visited) = (vec![engine.initial()], FxHashSet::default());
        while let Some(row) = stack.pop() {
            if mission.ends_within(Duration::ZERO) || world.error().is_some() || !is_useful() {
                return;
            }
            let first = stack.len();
            engine
                .successors(&row, |_, _, next| stack.extend(visited.insert(fingerprint(next)).then(|| next.to_vec())));
            for last in first + 1..stack.len() {
                let other = first + self.rng.below((last - first + 1) as u64) as usize;
                stack.swap(last, other);
            }
        }
    }
}
