//! The herd effect: how many waiters a release wakes.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::{Lock, ParentLock, PredecessorLock};
use overtake_sim::program::Context;

use super::programs::{LOCK, once};
use crate::properties::*;

/// A holder and four who wait. A release must not wake more than so many.
fn five<L: Lock<Context> + 'static>(name: &str, most: usize) -> Scenario {
    scenario(name)
        .source("“Distributed Locks with ZooKeeper” (ThinkerQAQ), section 2.3: How to Prevent the Herd Effect")
        .node(LOCK)
        .clients(5, once::<L>)
        .properties([wake_ups_per_release_at_most(most), nobody_waits_forever(), somebody_waits(), everybody_is_done()])
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    vec![
        five::<PredecessorLock<_>>("watches the predecessor", 1)
            .about("Each waiter watches the node before its own, so a release wakes the next in line and nobody else."),
        five::<ParentLock<_>>("watches the parent", 3)
            .about("Each waiter watches the parent's list, so a release wakes all four. One of them gets the lock.")
            .expect_violation("a release wakes no herd")
            .fixed_by("watches the predecessor"),
    ]
}
