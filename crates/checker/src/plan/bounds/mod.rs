//! Every named bound and budget that can affect a verdict, each with its value and its reason.
//!
//! [`TABLES`] names the module that declares each group. A crate below the checker cannot import this module, so it has
//! a `bounds.rs` of its own. `bench/bounds list` prints all tables, and `bench/bounds.md` reports what halving and
//! doubling each bound changes.
//!
//! These constants are declared beside their code instead:
//! - sizes of representations, caches and messages;
//! - the limits of the simulated servers, their protocols and their Lua interpreter;
//! - the values of earlier releases, which replay their traces;
//! - the detection of busy-waiting in `crates/process/preload/`, which links no crate;
//! - the parameters of hunts and odds, which are estimates.

mod checks;
pub(crate) mod experiment;
pub(crate) mod final_data;
mod policy;
pub(crate) mod rounds;

use overtake_platform::bound::Entry;

pub(crate) use self::checks::*;
pub use self::policy::Policy;

const TABLES: &[&[Entry]] = &[
    // The default bounds and the budgets of a check of production code.
    policy::TABLE,
    // The search of a model.
    rounds::TABLE,
    // The checker's other searches, and replays.
    checks::TABLE,
    // The comparison with serial orders.
    final_data::TABLE,
    // sim/src/bounds.rs: the default pause, work and start window, streams, clients that run alone, the automaton.
    overtake_sim::bounds::TABLE,
    // crates/NAME/src/bounds.rs: the limits beyond which a client or a server is refused.
    overtake_platform::bounds::TABLE,
    #[cfg(feature = "host")]
    overtake_host::bounds::TABLE,
    #[cfg(feature = "host")]
    overtake_process::bounds::TABLE,
    #[cfg(feature = "postgres")]
    overtake_host::bounds::postgres::TABLE,
];

fn all() -> impl Iterator<Item = &'static Entry> {
    TABLES.iter().copied().flatten()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    #[test]
    fn names_are_unique() {
        let mut names = BTreeSet::new();
        for entry in super::all() {
            assert!(names.insert(entry.name), "{} is declared twice", entry.name);
        }
    }
}
