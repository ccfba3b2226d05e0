//! The peers' lock has the peers' states: Spin, TLC, stateright and an independent search agree on these numbers.

use overtake_checker::search::{Limits, Seen};
use overtake_models::locks::peers::{AS_PEERS, peer_lock};
use overtake_models::{Options, Verdict, check};
use overtake_sim::world::Reductions;

fn search(clients: usize, expiries: u8, reductions: Reductions, threads: usize) -> Seen {
    let limits = Limits { threads, ..Limits::default() };
    let options = Options { reductions, limits };
    let checked = check(&peer_lock(clients, expiries), &options).unwrap();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    checked.seen
}

/// (clients, expiries, distinct, generated with the initial state, depth)
const COUNTS: [(usize, u8, usize, usize, usize); 9] = [
    (3, 0, 368, 787, 13),
    (3, 1, 1_535, 4_723, 13),
    (3, 2, 2_711, 10_285, 13),
    (4, 0, 4_488, 12_569, 17),
    (4, 1, 22_744, 87_665, 17),
    (4, 2, 46_222, 225_077, 17),
    (5, 0, 67_502, 233_991, 21),
    (5, 1, 402_087, 1_847_641, 21),
    (5, 2, 911_027, 5_341_861, 21),
];

#[test]
fn states_transitions_and_depth_are_those_of_the_peers() {
    for (clients, expiries, states, generated, depth) in COUNTS.into_iter().take(crate::sample(7, COUNTS.len())) {
        for threads in [1, 2] {
            let seen = search(clients, expiries, AS_PEERS, threads);
            assert_eq!(
                (seen.states, seen.transitions + 1, seen.depth),
                (states, generated, depth),
                "{clients} clients, {expiries} expiries, {threads} threads"
            );
        }
    }
}

/// Exact classes under symmetry, as an independent canonical form finds them.
#[test]
fn symmetry_finds_the_exact_classes() {
    let symmetric = Reductions { symmetry: true, ..AS_PEERS };
    for (clients, expiries, states) in [(6, 0, 1_994), (6, 1, 12_956), (6, 2, 33_351)] {
        assert_eq!(search(clients, expiries, symmetric, 2).states, states);
    }
}

/// Deliveries go first where no expiry can come between.
#[test]
fn all_reductions_together_keep_the_verdict_and_cut_the_space() {
    let all = Reductions { symmetry: true, deliver_first: true, ..AS_PEERS };
    for (expiries, states) in [(0, 1_815), (1, 9_296), (2, 25_173)] {
        assert_eq!(search(6, expiries, all, 2).states, states);
    }
}
