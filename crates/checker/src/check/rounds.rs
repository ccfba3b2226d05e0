//! The abstraction-refinement loop: searches alternate with learning which client states are equivalent.
//!
//! The first round searches concrete client states, and decides if it ends soon. Otherwise the transitions that it met
//! are used to learn classes, and later rounds search the quotient. A round over classes can be a proof only if it is
//! complete and meets no transition that learning has not seen.

use std::time::Instant;

use overtake_platform::Refusal;
use overtake_platform::panics::{self, Panic, Unwind};
use overtake_platform::refusal::Cause;
use overtake_sim::program::Effort;
use overtake_sim::runner::Profile;
use overtake_sim::world::{Reductions, World};

use super::Options;
use crate::plan::bounds::rounds::{
    BUDGETS_FOR_LARGE_QUOTIENT, LARGE_QUOTIENT, MAX_CONCRETE_STATES, MAX_DOUBTED_ROUNDS, MAX_LEARNING_ROUNDS,
    MAX_OPAQUE_DEPTH, MAX_ROUND_OBSERVATIONS, ROUND_CAPS, ROUND_CAPS_FOR_MINIMISING,
};
use crate::plan::log::{Log, StageBudget, counted};
use crate::property::Property;
use crate::search::space::WorldSpace;
use crate::search::{Limits, Seen, Stopped};

/// Which client states may be merged. The phases follow each other in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// States are merged where every observation was tried on each of them.
    Exact,
    /// Exact learning failed. No states are merged.
    Concrete,
    /// The concrete states are too many. Unexplored states are assumed equivalent to explored ones.
    Approximate,
}

/// A finished search.
pub(super) struct Round<'a> {
    /// The world in which every client state is distinct.
    pub concrete: &'a World,
    /// The world that was searched: the concrete one or a quotient of it.
    pub searched: &'a World,
    pub seen: &'a Seen,
    pub space: &'a WorldSpace<'a>,
}

enum Outcome<T> {
    Decided(Seen, T),
    /// A client turned out to be sensitive to something that the round did not vary from its start.
    Repeat,
    /// The round reached its cap, with this many states.
    Capped(usize),
    /// The round met something that was not learnt.
    Refine,
    /// It also saw a violation, which is often spurious then. Learning is cheaper than finding the shortest path.
    Doubted,
}

impl<T> Outcome<T> {
    fn describe(&self) -> String {
        match self {
            Self::Decided(seen, _) => format!("decided with {}", counted(seen.states as u64, "state")),
            Self::Repeat => "a client is sensitive to something that the round did not vary".into(),
            Self::Capped(states) => format!("stopped to learn classes after {states} states"),
            Self::Refine => "the classes must be refined".into(),
            Self::Doubted => "a violation in classes that must be refined".into(),
        }
    }
}

/// What a round may spend.
#[derive(Clone, Copy)]
enum Allowance {
    /// It stops to learn after this many states, or when its observations are spent.
    Capped(usize),
    /// Only the user's limits apply.
    Unlimited,
    /// The states of an opaque client are never merged, and its histories may never end. Reaching a cap is
    /// inconclusive.
    Final(Option<usize>),
}

impl Allowance {
    fn cap(self) -> Option<usize> {
        match self {
            Self::Capped(cap) => Some(cap),
            Self::Unlimited => None,
            Self::Final(cap) => cap,
        }
    }
}

pub(super) struct Rounds<'a> {
    concrete: &'a World,
    properties: &'a [Property],
    options: &'a Options,
    start: Instant,
    phase: Phase,
    classes: Option<World>,
    caps: std::vec::IntoIter<usize>,
    max_observations: u64,
    /// Whether a round over classes has reached [`LARGE_QUOTIENT`].
    is_quotient_large: bool,
    /// The rounds that ended as [`Outcome::Doubted`], and whether another may.
    doubted: usize,
    may_doubt: bool,
}

impl<'a> Rounds<'a> {
    pub fn new(concrete: &'a World, properties: &'a [Property], options: &'a Options) -> Self {
        let caps = match options.reductions.forget_gone {
            true => Vec::from(ROUND_CAPS_FOR_MINIMISING.get()),
            false => Vec::from(ROUND_CAPS.get()),
        };
        Self {
            concrete,
            properties,
            options,
            start: Instant::now(),
            phase: Phase::Exact,
            classes: None,
            caps: caps.into_iter(),
            max_observations: MAX_ROUND_OBSERVATIONS.get(),
            is_quotient_large: false,
            doubted: 0,
            may_doubt: true,
        }
    }

    /// Searches until `evaluate` accepts a round. It returns `None` for a spurious counterexample.
    ///
    /// Also returns the quotient world, if that round searched one.
    pub fn run<T>(mut self, log: &Log, evaluate: impl Fn(&Round<'_>) -> Option<T>) -> (Seen, T, Option<World>) {
        let mut allowance = self.next_allowance(self.is_opaque());
        // Rounds that are repeated or doubted learn nothing, so this bound only ends a loop that is a bug.
        for number in 0..8 * MAX_LEARNING_ROUNDS.get() {
            log.enter("round");
            log.describe(self.describe(), allowance.cap().map(|cap| StageBudget::new("states", cap as u64)));
            let outcome = self.round_on_partial_knowledge(allowance, &evaluate);
            log.leave(outcome.describe());
            match outcome {
                Outcome::Decided(seen, result) => return (seen, result, self.classes),
                Outcome::Repeat => continue,
                Outcome::Doubted => {
                    self.doubt();
                    continue;
                }
                Outcome::Capped(_) if self.phase == Phase::Concrete => self.phase = Phase::Approximate,
                Outcome::Capped(states) => {
                    self.is_quotient_large |= self.classes.is_some() && states >= LARGE_QUOTIENT.get()
                }
                Outcome::Refine => {}
            }
            self.learn(number - self.doubted);
            allowance = self.next_allowance(self.is_opaque());
        }
        Refusal::internal("a violation was found that cannot be replayed").raise()
    }

    fn describe(&self) -> String {
        match (&self.classes, self.phase) {
            (None, _) => "concrete client states".into(),
            (Some(_), Phase::Approximate) => "classes of client states, some of them assumed equivalent".into(),
            (Some(_), _) => "classes of equivalent client states".into(),
        }
    }

    fn is_opaque(&self) -> bool {
        self.concrete.automaton().any_runner(Profile::is_opaque)
    }

    /// Whether the count of states must match that of other checkers' models.
    fn is_minimising(&self) -> bool {
        self.options.reductions.forget_gone
    }

    fn next_allowance(&mut self, is_final: bool) -> Allowance {
        let cap =
            if self.phase == Phase::Concrete || is_final { Some(MAX_CONCRETE_STATES.get()) } else { self.caps.next() };
        let cap = cap.filter(|cap| self.options.limits.states.is_none_or(|limit| *cap < limit));
        if is_final { Allowance::Final(cap) } else { cap.map_or(Allowance::Unlimited, Allowance::Capped) }
    }

    fn learnt(&self) -> Option<World> {
        let effort = if self.is_minimising() { Effort::Thorough } else { Effort::Quick };
        let budgets =
            if self.is_quotient_large && self.phase == Phase::Exact { BUDGETS_FOR_LARGE_QUOTIENT.get() } else { 1 };
        // The automaton keeps the runs of a failed attempt, so the next one continues from there.
        let mut attempts = (0..budgets).take_while(|attempt| *attempt == 0 || self.concrete.error().is_none());
        attempts.find_map(|_| self.concrete.learnt(effort, self.phase == Phase::Approximate))
    }

    /// If learning fails, the old classes stay, and their violation is evaluated after all.
    fn doubt(&mut self) {
        let classes = self.learnt();
        self.doubted += 1;
        self.may_doubt = classes.is_some() && self.doubted < MAX_DOUBTED_ROUNDS.get();
        self.classes = classes.or(self.classes.take());
    }

    fn learn(&mut self, round: usize) {
        self.classes = self.learnt().filter(|_| round < MAX_LEARNING_ROUNDS.get() && self.phase != Phase::Concrete);
        if self.classes.is_some() {
            return;
        }
        // The concrete states may still be finite, so they get as many observations as learning had.
        self.max_observations = 6 * MAX_ROUND_OBSERVATIONS.get();
        if self.phase == Phase::Exact {
            self.phase = Phase::Concrete;
        }
    }

    /// Half-learnt classes lead to unreachable states, in which a limit may be exceeded or a property may panic.
    fn round_on_partial_knowledge<T>(
        &self,
        allowance: Allowance,
        evaluate: impl Fn(&Round<'_>) -> Option<T>,
    ) -> Outcome<T> {
        panics::catch(|| self.round(allowance, evaluate)).unwrap_or_else(|unwind| {
            let is_bug = matches!(
                unwind,
                Unwind::Panicked(Panic { callback: None, .. })
                    | Unwind::Refused(Refusal { cause: Cause::Internal, .. })
            );
            let is_half_learnt = self.classes.as_ref().is_some_and(|classes| !is_bug || classes.met_news());
            if is_half_learnt { Outcome::Refine } else { unwind.resume() }
        })
    }

    fn round<T>(&self, allowance: Allowance, evaluate: impl Fn(&Round<'_>) -> Option<T>) -> Outcome<T> {
        let world = self.classes.as_ref().unwrap_or(self.concrete);
        let automaton = world.automaton();
        let (orders, names_return) = (automaton.orders_of_lists(), automaton.names_return());
        let coalesced = automaton.coalesced();

        let (mut seen, space) = self.search(world, allowance);
        if matches!(allowance, Allowance::Final(Some(_))) && seen.stopped == Some(Stopped::States) {
            // The cap is not one that the user can raise. The cause is that the histories do not end.
            seen.stopped = Some(Stopped::Error);
        }
        if (orders, names_return) != (automaton.orders_of_lists(), automaton.names_return()) {
            return Outcome::Repeat;
        }

        let reached_cap = seen.stopped == Some(Stopped::States) || space.is_over_budget();
        let is_capped = matches!(allowance, Allowance::Capped(_)) && reached_cap;
        let is_refined = match self.classes {
            None => self.phase != Phase::Exact || !self.is_minimising(),
            Some(_) => !world.met_news(),
        };
        // A capped round may have missed the violations of other properties.
        let is_falsified = seen.violated != 0 && !(is_capped && self.options.limits.every_property);
        if is_falsified && self.may_doubt && world.met_news() && world.error().is_none() {
            return Outcome::Doubted;
        }
        let is_last = is_falsified || !is_capped && (seen.stopped.is_some() || is_refined);

        let round = Round { concrete: self.concrete, searched: world, seen: &seen, space: &space };
        match is_last.then(|| evaluate(&round)).flatten() {
            // The evaluation repeats runs, and may reveal a sensitivity too.
            Some(_) if (orders, coalesced) != (automaton.orders_of_lists(), automaton.coalesced()) => Outcome::Repeat,
            Some(result) => Outcome::Decided(seen, result),
            None if is_capped => Outcome::Capped(seen.states),
            None => Outcome::Refine,
        }
    }

    /// Searches breadth first, and again without partial-order reduction if a property reads what that hides.
    fn search<'w>(&'w self, world: &'w World, allowance: Allowance) -> (Seen, WorldSpace<'w>) {
        let spent = world.automaton().observed();
        let (cap, max_observed) = match allowance {
            Allowance::Capped(cap) => (Some(cap), spent + self.max_observations),
            Allowance::Final(cap) => (cap, spent + self.max_observations),
            Allowance::Unlimited => (None, u64::MAX),
        };
        let limits = self.options.limits.since(self.start);
        // One thread learns in the same order every time.
        let threads = if cap.is_some() { 1 } else { limits.threads };
        let depth = self.is_opaque().then_some(MAX_OPAQUE_DEPTH.get());
        let limits = Limits { states: cap.or(limits.states), threads, depth, ..limits };
        let search = |reductions| {
            let space = WorldSpace::new(world, reductions, self.properties);
            let space = space.for_threads(threads).observing_at_most(max_observed);
            (space.breadth_first(&limits), space)
        };
        let (seen, space) = search(self.options.reductions);
        if space.leaves_out(seen.reached) {
            return search(Reductions { deliver_first: false, ..self.options.reductions });
        }
        (seen, space)
    }
}
