//! Searches over any [`Space`](space::Space): breadth first, shortest traces, fair liveness.

pub use overtake_sim::search::{
    Behaviours, Lasso, Limits, Liveness, Path, Progress, Seen, Stopped, behaviours, breadth_first, fair_liveness,
    now_and_then, shortest, space, table,
};
