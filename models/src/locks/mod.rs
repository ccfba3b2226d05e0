//! The built-in scenarios on locks: the faults that each survives, and the limits of locking.
pub mod fencing;
pub mod herd;
pub mod leader_election;
pub mod leader_latch;
pub mod lease_by_clock;
pub mod matrix;
pub mod native_code;
pub mod peers;
pub mod read_write;
pub mod semaphore;
pub mod shipped;

use overtake_checker::scenario::Scenario;

/// The client programs of the lock scenarios. Marks record progress: `wants` from the call to the grant, `holds` in
/// the critical section, and `gave up` once the call has returned without the lock.
pub mod programs {
    pub use crate::lock_programs::*;
}

/// All scenarios on locks.
pub fn scenarios() -> Vec<Scenario> {
    [
        matrix::scenarios(),
        native_code::scenarios(),
        herd::scenarios(),
        fencing::scenarios(),
        semaphore::scenarios(),
        lease_by_clock::scenarios(),
        read_write::scenarios(),
        leader_latch::scenarios(),
        leader_election::scenarios(),
    ]
    .concat()
}
