//! Finds properties that a search never put to the test.

use std::cell::LazyCell;

use overtake_platform::panics;
use overtake_sim::program::HOLDER_MARKS;
use overtake_sim::world::looks::Named;
use overtake_sim::world::{ClientSetup, Imagined, View, World};

use super::messages::{Untested, Vacuity};
use super::{client_states, ever_sets};
use crate::plan::bounds::RANDOMISED_STATES;
use crate::property::final_data::Judges;
use crate::property::{Guard, Kind, Property, unused_requirement};
use crate::search::Seen;
use crate::search::space::WorldSpace;

pub(super) fn find(properties: &[Property], world: &World, seen: &Seen, space: &WorldSpace<'_>) -> Vec<Vacuity> {
    let (goals, checks): (Vec<_>, Vec<_>) = properties.iter().enumerate().partition(|(_, it)| it.is_sometimes());
    let unreached: Vec<_> = goals.iter().filter(|(id, _)| seen.reached >> id & 1 == 0).map(|(_, it)| it.name).collect();
    let (named, randomised) = (space.named(), LazyCell::new(|| Imagined::new(world)));
    let untested = checks.into_iter().filter_map(|(id, property)| {
        let mut reads: Vec<Named> =
            named.iter().filter(|(reader, _)| *reader == id).map(|(_, it)| it.clone()).collect();
        // Threads record reads in any order.
        reads.sort_by_key(ToString::to_string);
        let untested = never_evaluated(property, world, space)
            .or_else(|| guard_never_met(property, world, space.was_guard_met(id)))
            .or_else(|| reads_missing(property, &reads, world))
            .or_else(|| unused_requirement(property, world).map(Untested::Unused))
            .or_else(|| reads_constant(property, &reads, world))
            .or_else(|| unfalsifiable(property, world, || randomised.clone()))?;
        Some(Vacuity::Property(property.name, untested))
    });
    (!unreached.is_empty()).then_some(Vacuity::Unreached(unreached)).into_iter().chain(untested).collect()
}

fn never_evaluated(property: &Property, world: &World, space: &WorldSpace<'_>) -> Option<Untested> {
    match &property.kind {
        _ if Judges::never_judged(world, property) => Some(Untested::NeverEnds),
        Kind::AtRest(_) if !space.has_rested() => Some(Untested::NeverQuiescent),
        Kind::AtMostNotified(_) if !space.was_woken() => Some(Untested::NobodyNotified),
        Kind::Eventually(goal) if goal(&world.view(world.initial())) => Some(Untested::HoldsInitially),
        _ => None,
    }
}

fn guard_never_met(property: &Property, world: &World, any_marked: bool) -> Option<Untested> {
    let &Guard { marks, at_least: needs } = property.guard.as_ref()?;
    let clients = &world.setup().clients;
    // A client's ZooKeeper sessions contend for a lock as clients do.
    let contenders = |client: &ClientSetup| {
        let states =
            client_states(world).filter(|state| state.program == client.program && marks == &HOLDER_MARKS[..1]);
        states.map(|state| state.connections()).max().unwrap_or(1)
    };
    if clients.len() < needs && clients.iter().map(contenders).sum::<usize>() < needs {
        return Some(Untested::TooFewClients { needs, has: clients.len() });
    }
    if !any_marked && !marks.iter().all(|mark| property.even_without.contains(mark)) {
        return Some(Untested::NeverMarked(marks));
    }
    let has = clients.iter().filter(|client| ever_sets(world, client.program, marks)).map(contenders).sum();
    (needs > 1 && has < needs && property.even_without.is_empty()).then_some(Untested::TooFewMarked {
        needs,
        has,
        marks,
    })
}

fn reads_missing(property: &Property, reads: &[Named], world: &World) -> Option<Untested> {
    // Any one of a guard's marks is enough.
    let is_guard = |name: &str| property.guard.as_ref().is_some_and(|guard| guard.marks.contains(&name));
    let is_optional = |name: &str| property.even_without.contains(&name) || is_guard(name);
    let missing: Vec<_> = reads.iter().filter(|it| !is_optional(&it.name()) && !world.ever_had(it)).cloned().collect();
    (!missing.is_empty()).then_some(Untested::ReadsMissing(missing))
}

/// Whether the user has stated that the property can fail.
fn is_vouched_for(property: &Property) -> bool {
    property.seen_to_fail || !property.even_without.is_empty()
}

fn reads_constant(property: &Property, reads: &[Named], world: &World) -> Option<Untested> {
    let is_constant = !is_vouched_for(property) && !reads.is_empty() && !reads.iter().any(|it| world.ever_changed(it));
    is_constant.then(|| Untested::ReadsConstant(reads.to_vec()))
}

/// `randomised` copies all data many times, so it is only called if needed.
fn unfalsifiable<'w>(property: &Property, world: &World, randomised: impl Fn() -> Imagined<'w>) -> Option<Untested> {
    if is_vouched_for(property) {
        return None;
    }
    let holds = |view: &View<'_>| match &property.kind {
        Kind::Always(check) | Kind::AtRest(check) => check(view).is_ok(),
        Kind::Eventually(goal) => goal(view),
        Kind::Sometimes(_) | Kind::AtMostNotified(_) => false,
    };
    let applies = |view: &View<'_>| {
        property.guard.as_ref().is_none_or(|guard| {
            let marked = view.clients().filter(|client| guard.marks.iter().any(|mark| client.is_marked(mark)));
            marked.count() >= guard.at_least
        })
    };
    let fails = |view: &View<'_>| applies(view) && !holds(view);
    // A property may panic in an unreachable state, which shows that it depends on the state.
    let can_fail = |state: Vec<u32>| panics::catch(|| fails(&world.view(&state))).unwrap_or(true);
    let states = RANDOMISED_STATES.get();
    (!randomised().take(states).any(can_fail)).then_some(Untested::Unfalsifiable(states))
}
