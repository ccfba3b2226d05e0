//! Vacuity detection: finds properties that could not have failed, and faults that were never injected.

mod messages;
mod properties;

use overtake_sim::program::{NodeId, Outcome, ProgramState};
use overtake_sim::world::{Fault, World};

pub(crate) use self::messages::Vacuity;
use crate::scenario::Scenario;
use crate::search::Seen;
use crate::search::space::WorldSpace;

/// Everything that keeps a complete search without a violation from being a proof.
pub(super) fn find(scenario: &Scenario, world: &World, seen: &Seen, space: &WorldSpace<'_>) -> Vec<Vacuity> {
    // These come first, because they often cause the others.
    let mut found = Vec::from_iter(always_fails(world).or_else(|| spared_by_mistake(world)));
    found.extend(properties::find(scenario.all_properties(), world, seen, space));
    found.extend(unused_faults(scenario, world, space));
    found.extend(unstated_bounds(scenario, world));
    found
}

fn unused_faults(scenario: &Scenario, world: &World, space: &WorldSpace<'_>) -> Vec<Vacuity> {
    // A fault can hit a session or a store that no client uses.
    let affects_a_client = |fault| match fault {
        Fault::Expiry | Fault::Disconnect => world.automaton().uses_zookeeper(),
        Fault::Eviction => {
            client_states(world).flat_map(ProgramState::calls).any(|call| call.1.kind().faults.contains(&fault))
        }
        _ => true,
    };
    let budget = world.setup().budget.iter();
    let unused = budget.filter(|&(fault, count)| count > 0 && !(space.has_struck(fault) && affects_a_client(fault)));
    let names = unused.map(|(fault, _)| scenario.fault_names(fault));
    names.map(|(singular, plural)| Vacuity::UnusedFault { singular, plural }).collect()
}

fn unstated_bounds(scenario: &Scenario, world: &World) -> Option<Vacuity> {
    (scenario.leaves_key_expiries_open() && world.ever_had_keys_that_expire()).then_some(Vacuity::KeyExpiriesNotStated)
}

fn always_fails(world: &World) -> Option<Vacuity> {
    if client_states(world).any(|state| state.outcome == Some(Outcome::Finished) || !state.marks.is_empty()) {
        return None;
    }
    client_states(world).find_map(|state| match &state.outcome {
        Some(Outcome::Failed(error)) => Some(Vacuity::AlwaysFails(error.clone())),
        _ => None,
    })
}

/// Finds a client that escapes a fault which the proof would seem to cover.
fn spared_by_mistake(world: &World) -> Option<Vacuity> {
    let setup = world.setup();
    setup.clients.iter().find_map(|client| {
        if let Some(mark) = client.hit_while.filter(|mark| !ever_sets(world, client.program, &[mark])) {
            return Some(Vacuity::HitWhileNeverMarked { client: client.name.clone(), mark });
        }
        let may_exit = setup.budget.crashes > 0 && client.victim && client.hit_while.is_none();
        let writes_late = setup.programs[usize::from(client.program)].writes_after_its_end();
        (writes_late && !may_exit).then(|| Vacuity::WritesAfterReturn { client: client.name.clone() })
    })
}

fn client_states(world: &World) -> impl Iterator<Item = &ProgramState> {
    (0..world.automaton().len() as NodeId).map(|id| world.automaton().state(id))
}

/// Whether the program ever sets one of the marks.
fn ever_sets(world: &World, program: u16, marks: &[&str]) -> bool {
    client_states(world).any(|state| state.program == program && marks.iter().any(|mark| state.mark(mark).is_some()))
}
