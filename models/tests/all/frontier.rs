//! Fault frontiers of locks that are known.

use overtake_checker::frontier::{Frontier, frontier};
use overtake_checker::search::Limits;
use overtake_models::Scenario;
use overtake_models::properties::Property;
use overtake_sim::world::Budget;

use super::named;

const EXPIRY: Budget = Budget { expiries: 1, ..Budget::NONE };

fn with(scenario: &Scenario, bounds: Budget, limits: &Limits) -> Frontier {
    frontier(scenario, bounds, 2, limits, |_| {}).unwrap()
}

#[test]
fn a_mutant_breaks_by_one_fault_and_survives_others() {
    let bounds = Budget { disconnects: 1, crashes: 1, ..EXPIRY };
    let found = with(&named("wake-up taken for my turn"), bounds, &Limits::default());
    let expiry = found.breaking.iter().find(|(budget, _)| *budget == EXPIRY).expect("one expiry breaks it");
    assert_eq!(expiry.1, ["the lock is granted in queue order"]);
    // Nothing that breaks it is searched again with more.
    assert!(found.breaking.iter().all(|(budget, _)| *budget == EXPIRY || budget.expiries == 0), "{found:?}");
    assert_eq!((found.surviving, found.undecided), (vec![Budget { disconnects: 1, ..Budget::NONE }], vec![]));
}

#[test]
fn a_right_lock_survives_what_was_searched() {
    let lock = named("predecessor lock, 1 crash and restart");
    let bounds = Budget { expiries: 2, ..Budget::NONE };
    assert_eq!(
        with(&lock, bounds, &Limits::default()),
        Frontier { surviving: vec![bounds], searches: 3, ..Frontier::default() }
    );
    // Where something never happens nothing is survived, and neither where the search is cut off.
    let vacuous = with(&lock.clone().property(Property::sometimes("pigs fly", |_| false)), EXPIRY, &Limits::default());
    let cut = with(&lock, EXPIRY, &Limits { memory: 1, ..Limits::default() });
    for (found, why) in [(vacuous, "it never happened that pigs fly"), (cut, "stopped: memory")] {
        assert!(found.surviving.is_empty() && found.undecided[1].1.contains(why), "{found:?}");
    }
}
