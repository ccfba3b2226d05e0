//! Searching while it is learnt which states of the programs go on in the same way.
//!
//! At first each memory of a program is a state of its own. What a short search meets is enough to learn most of the classes; each
//! search after it goes further, until one meets nothing new. Only that one can be a proof.

use std::time::Instant;

use overtake_sim::program::Effort;
use overtake_sim::world::World;

use super::{Options, guarded, search};
use crate::property::Property;
use crate::search::space::WorldSpace;
use crate::search::{Limits, Seen, Stopped, breadth_first};

/// States that a search may see before more is learnt. What comes after these is searched whole. A search that comes to its end with less need
/// not learn anything.
const CAPS: &[usize] = &[250_000, 250_000];
/// The same where each program has a machine of its own: a run costs more than many states, and the more is known the sooner learning ends.
const CAPS_ON_MACHINES: &[usize] = &[400_000, 5_000_000];
/// The same where the fewest states are wanted.
const EARLY: &[usize] = &[500, 20_000, 500_000];
/// Observations in runs of programs after which a search ends before it has come to so many states: their memory may never repeat.
const DEAR: u64 = 60_000;
/// The same where each program has a machine of its own, with a runtime and libraries.
const DEAR_ON_MACHINES: u64 = 2_000;
/// Steps of a path after which programs on machines count as such that never repeat what they do.
const DEEPEST: usize = 400;
/// States that may be seen where learning was given up, before memories that never end are taken to be alike.
const WHOLE: usize = 4_000_000;
/// Searches that may meet something new before the programs' memories are told apart one by one.
const MOST: usize = 16;

/// What the last search was over.
pub(crate) enum Over<'w> {
    /// The memories themselves.
    Memories(&'w World),
    /// Classes of them.
    Classes(Box<World>),
}

impl Over<'_> {
    fn into_classes(self) -> Option<World> {
        match self {
            Over::Memories(_) => None,
            Over::Classes(world) => Some(*world),
        }
    }

    pub fn world(&self) -> &World {
        match self {
            Over::Memories(world) => world,
            Over::Classes(world) => world,
        }
    }
}

/// Searches the world until nothing new is met, and hands each search that may be the last one to `judge`. That one answers `None` when a
/// violation does not stand up to a replay; it has then met what was not known.
pub(crate) fn learning<T>(
    plain: &World,
    properties: &[Property],
    options: &Options,
    mut judge: impl FnMut(&Over<'_>, &Seen, &WorldSpace<'_>) -> Option<T>,
) -> (Seen, T, Option<World>) {
    let start = Instant::now();
    // Other checkers' models have no more states than what their programs do asks for.
    let fewest = options.reductions.forget_gone;
    let mut over = Over::Memories(plain);
    let mut again = None;
    let effort = if fewest { Effort::Thorough } else { Effort::Quick };
    // The memory of a machine never repeats, so it is not waited for that it does.
    let machines = plain.automaton().has_machines();
    let caps = if machines { CAPS_ON_MACHINES } else { CAPS };
    let mut caps = if fewest { EARLY } else { caps }.iter().copied();
    let mut dear = if machines { DEAR_ON_MACHINES } else { DEAR };
    // Whether learning has been given up, and whether the memories themselves were too many then.
    let (mut hard, mut endless) = (machines, machines);
    for round in 0.. {
        assert!(round < 8 * MOST, "a violation was found that cannot be replayed: this is a fault of Overtake");
        let cap = if hard && !endless { Some(WHOLE) } else { again.take().or_else(|| caps.next()) };
        let cap = cap.filter(|cap| options.limits.states.is_none_or(|most| *cap < most));
        // On one thread it is learnt in the same order each time.
        let threads = if cap.is_some() || fewest { 1 } else { options.limits.threads };
        let depth = machines.then_some(DEEPEST);
        let limits = Limits { states: cap.or(options.limits.states), threads, depth, ..options.limits.since(start) };
        let world = over.world();
        let shown = || (world.automaton().orders_of_lists(), world.automaton().names_return());
        let (was_shown, coalesced) = (shown(), world.automaton().coalesced());
        let lists = was_shown.0;
        let visit = |space: &WorldSpace<'_>| breadth_first(space, &limits);
        // There may be no end to the memories of machines: once learning is given up, one more search is the last.
        let given_up = machines && round > 0 && matches!(over, Over::Memories(_));
        let most_observed = if cap.is_some() || given_up { world.automaton().observed() + dear } else { u64::MAX };
        let searched = || search(world, options.reductions, properties, limits.threads, most_observed, visit);
        // Programs that are half learnt may go on for ever where none does, and come to the limits of a world.
        let (seen, space) = match &over {
            Over::Memories(_) => searched(),
            Over::Classes(_) => match guarded(|| Ok(searched())) {
                Ok(searched) => searched,
                Err(_) => {
                    over = next(plain, effort, round, &mut hard, &mut dear, endless);
                    continue;
                }
            },
        };
        let is_cut = !given_up && (cap.is_some() && seen.stopped == Some(Stopped::States) || space.is_too_dear());
        let is_known = match over {
            Over::Memories(_) => hard || !fewest,
            Over::Classes(_) => !world.met_news(),
        };
        // Where each violation is wanted, a search that was cut may have missed some.
        let is_found = seen.violated != 0 && !(is_cut && limits.every_property);
        let decides = is_found || !is_cut && (seen.stopped.is_some() || is_known);
        if was_shown != shown() {
            // What was to be shown from the start was not. With that known the same search may decide.
            again = cap;
            continue;
        }
        let judged = match &over {
            _ if !decides => None,
            Over::Memories(_) => judge(&over, &seen, &space),
            Over::Classes(_) => guarded(|| Ok(judge(&over, &seen, &space))).unwrap_or(None),
        };
        if let Some(verdict) = judged {
            drop(space);
            let automaton = over.world().automaton();
            if coalesced != automaton.coalesced() || lists != automaton.orders_of_lists() {
                // It was learnt when all that was seen was run once more.
                again = cap;
                continue;
            }
            return (seen, verdict, over.into_classes());
        }
        drop(space);
        endless |= hard && is_cut;
        over = next(plain, effort, round, &mut hard, &mut dear, endless);
    }
    unreachable!("searches of the memories themselves decide")
}

/// What is searched next: the classes, as far as they are learnt by now, or the memories themselves once learning is given up.
fn next<'w>(
    plain: &'w World,
    effort: Effort,
    round: usize,
    hard: &mut bool,
    dear: &mut u64,
    endless: bool,
) -> Over<'w> {
    match plain.learnt(effort, endless).filter(|_| round < MOST && (!*hard || endless)) {
        Some(world) => Over::Classes(Box::new(world)),
        None => {
            // The histories of a machine may still end by themselves: they get as much as learning had.
            *dear = if plain.automaton().has_machines() { DEAR } else { 6 * DEAR };
            *hard = true;
            Over::Memories(plain)
        }
    }
}
