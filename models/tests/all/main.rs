//! The catalogue and the searches over it.

mod bugs;
mod catalogue;
mod counts;
mod data;
mod ensembles;
mod faults;
mod frontier;
mod graph;
mod hunting;
mod identity;
mod linearizability;
mod liveness;
mod odds;
mod peers;
mod properties;
mod reductions;
mod searches;
mod shrinking;
mod simulation;
mod stateright;
mod stores;
mod stories;
mod vacuity;

use overtake_models::{Scenario, all};

/// The scenario of the catalogue.
fn named(name: &str) -> Scenario {
    all().into_iter().find(|s| s.name() == name).unwrap_or_else(|| panic!("no scenario {name:?}"))
}

/// The size of a sample: `full` under `OVERTAKE_THOROUGH`, which `.ci/full` sets.
fn sample<T>(quick: T, full: T) -> T {
    if std::env::var_os("OVERTAKE_THOROUGH").is_some() { full } else { quick }
}
