//! What a scenario must provide for a property to mean anything.

use overtake_sim::program::{NodeId, ProgramState};
use overtake_sim::world::World;

use super::{Kind, Property};
use crate::linearizability::has_spec;

/// A part of a scenario that a property reads. See [`Property::requires`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requirement {
    /// ZooKeeper's nodes, watches or sessions.
    ZooKeeper,
    /// ZooKeeper nodes whose paths are the values of the marks given to [`Property::where_marked`].
    MarkedNodes,
    /// At least two ZooKeeper servers.
    Ensemble,
    /// Keys in Redis, memcached or a hash table.
    Keys,
    /// The holders of expiring keys in Redis, memcached or a hash table.
    ExpiringKeys,
    /// MongoDB or a document store.
    Documents,
    /// The number of calls that each client has made to the hash table.
    CallCounts,
    /// The number of requests that each client has made since its last event.
    RequestCounts,
    /// The history of calls to Redis, memcached, a hash table or a document store.
    RecordedCalls,
}

/// A [`Requirement`] that the scenario provides and its clients never use.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unused {
    ZooKeeper,
    MarkedNodes,
    ExpiringKeys,
    RecordedCalls,
}

impl Property {
    /// Declares what the property and its clones read, replacing any earlier declaration.
    ///
    /// A scenario that lacks it is refused with an error. [`at_most_notified`](Self::at_most_notified) always requires
    /// ZooKeeper.
    pub fn requires(self, requirement: Requirement) -> Self {
        self.declare(|declared| declared.requirement = Some(requirement))
    }

    pub(crate) fn requirement(&self) -> Option<Requirement> {
        if matches!(self.kind, Kind::AtMostNotified(_)) {
            Some(Requirement::ZooKeeper)
        } else {
            self.declared().requirement
        }
    }

    /// What the property requires and no program in the searched world used.
    pub(crate) fn unused_requirement(&self, world: &World) -> Option<Unused> {
        use Requirement::*;
        match self.requirement()? {
            ZooKeeper | MarkedNodes | Ensemble if !world.automaton().uses_zookeeper() => Some(Unused::ZooKeeper),
            MarkedNodes if !self.had_marked_node(world) => Some(Unused::MarkedNodes),
            ExpiringKeys if !world.ever_had_a_held_key() => Some(Unused::ExpiringKeys),
            RecordedCalls if !calls_a_recorded_store(world) => Some(Unused::RecordedCalls),
            _ => None,
        }
    }

    fn had_marked_node(&self, world: &World) -> bool {
        let Some(guard) = &self.guard else { return true };
        let mut values =
            program_states(world).flat_map(|state| guard.marks.iter().filter_map(|mark| state.mark(mark).flatten()));
        values.any(|value| value.parent().is_some())
    }
}

fn program_states(world: &World) -> impl Iterator<Item = &ProgramState> {
    (0..world.automaton().len() as NodeId).map(|id| world.automaton().state(id))
}

fn calls_a_recorded_store(world: &World) -> bool {
    let mut calls = program_states(world).flat_map(ProgramState::calls);
    calls.any(|(_, call, _)| has_spec(call.kind()))
}
