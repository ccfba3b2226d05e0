//! Numbers of states are those of the space, not of a run.

use overtake_checker::expected::{Manifest, size_of};
use overtake_checker::search::space::WorldSpace;
use overtake_checker::search::{Limits, breadth_first};
use overtake_models::{Expected, Options, Scenario, all, check};
use overtake_sim::world::{Reductions, World};

/// The scenarios whose worlds have no more behaviours than that.
fn small(most: usize) -> impl Iterator<Item = Scenario> {
    let manifest: Manifest = include_str!("../../expected.txt").parse().expect("models/manifest.txt");
    let is_small = move |s: &Scenario| manifest.get(s.name()).and_then(|e| e.states).is_some_and(|n| n <= most);
    all().into_iter().filter(move |s| *s.expected() == Expected::Proved && is_small(s))
}

/// Their programs are run half a million times before it is clear that no classes are found, and then there is nothing to compare.
const GIVEN_UP: [&str; 4] = [
    "Curator mutex as shipped, 1 disconnect",
    "lease with a fencing number",
    "lease, nothing goes wrong",
    "two groups, ordered leases",
];

/// A second way to tell the states of programs, which needs no memory to be read: all that they have observed.
#[test]
fn a_world_does_the_same_whether_programs_are_told_by_memory_by_history_or_by_class() {
    let (mut by_history, mut by_class) = (0, 0);
    let stride = crate::sample(6, 1);
    for scenario in small(2_000).step_by(stride) {
        let checked = check(&scenario, &Options::default()).unwrap();
        let plain = size_of(&checked.world).unwrap_or_else(|| panic!("{} is not small", scenario.name()));
        let mut setup = checked.world.setup().clone();
        setup.naming.whole_histories = true;
        let histories = World::new(setup);
        histories.automaton().shows_as(checked.world.automaton());
        // Those of a program that comes back to where it was have no end.
        if let Some(size) = size_of(&histories) {
            assert_eq!(size, plain, "{}", scenario.name());
            by_history += 1;
        }
        if GIVEN_UP.contains(&scenario.name()) {
            continue;
        }
        // Learnt without the reductions that are not used for counting: they leave out what may be observed.
        let reductions = Reductions { forget_gone: true, renumber: true, ..Reductions::NONE };
        let learnt = check(&scenario, &Options { reductions, ..Options::default() }).unwrap();
        let size = size_of(learnt.searched());
        // Counting may meet what the search had no need to learn.
        if !learnt.searched().met_news() && !std::ptr::eq(learnt.searched(), &learnt.world) {
            assert_eq!(size, size_of(&learnt.world), "{}, classes", scenario.name());
            by_class += 1;
        }
    }
    assert!(by_history > 100 / stride && by_class > 50 / stride, "only {by_history} and {by_class} were compared");
}

#[test]
fn counts_do_not_depend_on_threads() {
    let mut counted = 0;
    let stride = crate::sample(6, 2);
    for scenario in small(20_000).step_by(stride) {
        let world = scenario.world().unwrap();
        let count = |threads: usize| {
            let space = WorldSpace::new(&world, Reductions::ALL, &[]).for_threads(threads);
            let seen = breadth_first(&space, &Limits { threads, ..Limits::default() });
            (seen.states, seen.transitions, seen.depth)
        };
        // Whether a program trusts the order of a list is known after the first search, and later ones show it both.
        count(1);
        let one = count(1);
        assert_eq!((count(2), count(3)), (one, one), "{}", scenario.name());
        counted += 1;
    }
    assert!(counted > 100 / stride, "only {counted} scenarios are small enough to count again");
}
