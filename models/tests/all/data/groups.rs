//! The group by compare-and-set that other checkers were given too, at several sizes.

use overtake_models::data::groups::peer_group;
use overtake_models::{Checked, Options, Verdict, check};
use overtake_sim::world::Reductions;

fn proved(clients: usize, options: &Options) -> Checked {
    let checked = check(&peer_group(clients, true), options).unwrap();
    assert!(matches!(checked.verdict, Verdict::Proved), "{clients} clients: {:?}", checked.verdict);
    checked
}

/// Spin, TLC, stateright and an independent search agree on distinct states, generated ones with the
/// initial state, and depth.
#[test]
fn the_peers_group_has_the_peers_states() {
    for (clients, states, generated, depth) in
        [(3, 150, 274, 10), (4, 1_409, 3_217, 13), (5, 16_528, 45_336, 16), (6, 232_629, 745_165, 19)]
    {
        let reductions = Reductions { forget_gone: true, ..Reductions::NONE };
        let seen = proved(clients, &Options { reductions, ..Options::default() }).seen;
        assert_eq!((seen.states, seen.transitions + 1, seen.depth), (states, generated, depth), "{clients} clients");
    }
    // Classes under symmetry. Eight clients have 71,682,849 states without.
    for (clients, classes) in [(3, 33), (4, 88), (5, 232), (6, 609), (7, 1_596), (8, 4_180)] {
        let reductions = Reductions { forget_gone: true, ..Reductions::ALL };
        let seen = proved(clients, &Options { reductions, ..Options::default() }).seen;
        assert_eq!(seen.states, classes, "{clients} clients");
    }
}
