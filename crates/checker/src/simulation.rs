//! Random simulation: single runs of a scenario, each determined by a seed.
//!
//! A simulation never proves anything. A violation that it finds is an ordinary run of the unreduced world, so it can
//! be replayed and shrunk like any other counterexample.

#[doc(hidden)]
pub use overtake_sim::simulation::conditions;
pub use overtake_sim::simulation::{Ended, Execution, Monitor, Run, Timing, in_time, random_walk};
pub(crate) use overtake_sim::simulation::{MOST_STEPS, causes, in_conditions, pct, retrace, spread_walk};
