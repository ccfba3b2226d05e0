//! Stateright's own searches, over the worlds of scenarios, count the same states and steps as ours.

use overtake_checker::explorer::WorldModel;
use overtake_checker::search::space::WorldSpace;
use overtake_checker::search::{Limits, breadth_first};
use overtake_models::{Expected, all};
use overtake_sim::world::{Reductions, World};
use stateright::{Checker, Model};

/// Distinct states and steps without reductions, when there are few.
fn counts(world: &World) -> Option<(usize, usize)> {
    let space = WorldSpace::new(world, Reductions::NONE, &[]);
    let seen = breadth_first(&space, &Limits { states: Some(30_001), ..Limits::default() });
    (seen.stopped.is_none() && seen.states <= 30_000).then_some((seen.states, seen.transitions))
}

#[test]
fn stateright_sees_the_same_space() {
    let (mut compared, wanted) = (0, crate::sample(4, 12));
    for scenario in all().into_iter().filter(|s| *s.expected() == Expected::Proved) {
        let model = WorldModel::new(&scenario).unwrap();
        let Some((states, steps)) = counts(model.world) else { continue };
        let name = scenario.name();
        let bfs = model.checker().spawn_bfs().join();
        assert_eq!((bfs.unique_state_count(), bfs.state_count()), (states, steps + 1), "{name}, breadth first");
        let model = WorldModel::new(&scenario).unwrap();
        let (states, steps) = counts(model.world).expect("as few");
        let dfs = model.checker().spawn_dfs().join();
        assert_eq!((dfs.unique_state_count(), dfs.state_count()), (states, steps + 1), "{name}, depth first");
        compared += 1;
        if compared == wanted {
            break;
        }
    }
    assert!(compared >= wanted.min(10), "only {compared} scenarios are small enough");
}
