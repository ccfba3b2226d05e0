//! The shared clock: its features one by one, and random programs against naive interpreters.
//!
//! These tests have a binary of their own because they fork often, and a fork costs time for all that earlier tests
//! have left in memory.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod ample_sets;
mod background;
mod broken_connections;
mod counters;
mod default_bounds;
mod every_order;
mod every_tick;
mod features;
mod margins;
mod metamorphic;
mod moving_clock;
mod oracle;
mod other_instants;
mod overtaking;
mod partial_order;
mod plan_log;
mod preemptions;
mod program;
mod random_runs;
mod serial_orders;
mod shortcuts;
mod tally;
mod wire;

/// The size of a sample: `full` under `OVERTAKE_THOROUGH`, which `.ci/full` sets.
fn sample<T>(quick: T, full: T) -> T {
    if std::env::var_os("OVERTAKE_THOROUGH").is_some() { full } else { quick }
}
