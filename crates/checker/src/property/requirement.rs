//! Finds a requirement of a property that no client has used.

use overtake_sim::program::{NodeId, ProgramState};
use overtake_sim::world::World;

use super::{Property, Requirement};
use crate::linearizability::has_spec;

/// A [`Requirement`] that the scenario provides and its clients never use.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unused {
    ZooKeeper,
    MarkedNodes,
    ExpiringKeys,
    RecordedCalls,
}

/// What the property requires and no program in the searched world used.
pub(crate) fn unused_requirement(property: &Property, world: &World) -> Option<Unused> {
    use Requirement::*;
    match property.requirement()? {
        ZooKeeper | MarkedNodes | Ensemble if !world.automaton().uses_zookeeper() => Some(Unused::ZooKeeper),
        MarkedNodes if !had_marked_node(property, world) => Some(Unused::MarkedNodes),
        ExpiringKeys if !world.ever_had_a_held_key() => Some(Unused::ExpiringKeys),
        RecordedCalls if !calls_a_recorded_store(world) => Some(Unused::RecordedCalls),
        _ => None,
    }
}

fn had_marked_node(property: &Property, world: &World) -> bool {
    let Some(guard) = &property.guard else { return true };
    let mut values =
        program_states(world).flat_map(|state| guard.marks.iter().filter_map(|mark| state.mark(mark).flatten()));
    values.any(|value| value.parent().is_some())
}

fn program_states(world: &World) -> impl Iterator<Item = &ProgramState> {
    (0..world.automaton().len() as NodeId).map(|id| world.automaton().state(id))
}

fn calls_a_recorded_store(world: &World) -> bool {
    let mut calls = program_states(world).flat_map(ProgramState::calls);
    calls.any(|(_, call, _)| has_spec(call.kind()))
}
