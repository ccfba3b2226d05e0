//! Explains a search that did not end, by a random walk that looks for an ever-rising version.

use overtake_sim::runner::Profile;
use overtake_sim::time::Rng;
use overtake_sim::world::{Action, Engine, Reductions, World};

use crate::finding::replay::enabled;

const MAX_STEPS: usize = 2000;
/// A version that gets this high in one walk counts as unbounded.
const UNBOUNDED: u64 = 50;

/// The node or key that a client keeps rewriting, if there is one.
pub(super) fn unbounded_version(world: &World) -> Option<String> {
    if world.automaton().any_runner(Profile::is_expensive) {
        return None;
    }
    let (mut engine, mut rng) = (Engine::new(world, Reductions::NONE), Rng::new(0));
    let mut state = engine.initial();
    for _ in 0..MAX_STEPS {
        let mut steps = enabled(&mut engine, &state).steps;
        // Finishing the work could stop a background loop.
        steps.retain(|taken| !taken.step.is_fault() && !matches!(taken.detail.action, Action::Work(_)));
        if steps.is_empty() {
            break;
        }
        state = steps.swap_remove(rng.below(steps.len() as u64) as usize).state;
    }
    let view = world.view(&state);
    let nodes = view.zookeeper().nodes().map(|(path, stat)| (stat.version as u64, path.short()));
    let items =
        view.stores().dht.iter().flat_map(|table| table.items().map(|(_, item)| (item.version, item.key.short())));
    nodes.chain(items).max().filter(|(version, _)| *version >= UNBOUNDED).map(|(_, name)| name)
}
