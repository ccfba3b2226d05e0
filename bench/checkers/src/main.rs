//! Searches the predecessor-watching lock. Usage: `checkers idiomatic|packed|special|batched CLIENTS EXPIRIES`
//!
//! All four search the same states, and check that at most one client holds the lock by a node that still exists.

mod idiomatic;
mod packed;
mod prefetch;
mod special_purpose;

use std::hash::Hash;

use stateright::{Checker, Model};

const USAGE: &str = "usage: checkers idiomatic|packed|special|batched CLIENTS EXPIRIES";

/// The bounds of the model.
#[derive(Clone, Copy)]
struct Bounds {
    clients: u8,
    expiries: u8,
}

/// The size of a state space.
struct Counts {
    states: usize,
    transitions: usize,
}

/// Depth first is stateright's fastest and smallest search.
fn depth_first<M>(model: M) -> Counts
where
    M: Model<State: Hash + Clone + PartialEq + Send + Sync, Action: Clone + PartialEq> + Send + Sync + 'static,
{
    let checker = model.checker().threads(1).spawn_dfs().join();
    assert!(checker.discoveries().is_empty(), "two clients hold the lock");
    Counts { states: checker.unique_state_count(), transitions: checker.state_count() - 1 }
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [checker, clients, expiries] = &arguments[..] else { panic!("{USAGE}") };
    let bounds = Bounds { clients: clients.parse().expect(USAGE), expiries: expiries.parse().expect(USAGE) };
    let Counts { states, transitions } = match checker.as_str() {
        "idiomatic" => depth_first(idiomatic::Lock(bounds)),
        "packed" => depth_first(packed::Lock::new(bounds)),
        "special" => special_purpose::search::<false>(packed::Lock::new(bounds)),
        "batched" => special_purpose::search::<true>(packed::Lock::new(bounds)),
        _ => panic!("{USAGE}"),
    };
    println!("{states} states, {transitions} transitions");
}
