//! The constants of this crate that can affect a verdict. The checker's `plan::bounds` lists those of all crates.

use std::time::Duration;

bounds! {
    "Clients that do not yield" {
        /// A run normally takes milliseconds, so a client that keeps its thread for this many seconds is stuck.
        WATCHDOG_SECONDS: u32 = 30;
        /// A client in a process of its own that uses this much CPU time without waiting is in an endless loop.
        MAX_CPU_TIME: Duration = Duration::from_secs(20);
        /// A client that reads the clock this often without yielding is busy-waiting, so its clock accelerates.
        MAX_SPINS: u32 = 1_000;
    }
    "State that closures share" {
        /// The search for captured state follows this many `Arc`s, because it is repeated around runs of the client.
        MAX_CAPTURED_ARCS: usize = 16;
        /// It reads this many bytes of each, which covers a struct of handles but not a buffer.
        MAX_CAPTURED_BYTES: usize = 4_096;
        /// A static with more bytes is a buffer or a table, not a lazily initialised value.
        MAX_STATIC_BYTES: u64 = 1 << 16;
        /// A static that was wrongly suspected this often is one that other threads keep changing.
        MAX_ACQUITTALS: u8 = 8;
        /// The disposable child is forked this often, because it hangs on any lock that another thread held.
        MAX_FORK_ATTEMPTS: usize = 8;
        /// A child whose threads all sleep for this many ticks of 50 ms is deadlocked on such a lock.
        MAX_IDLE_TICKS: u32 = 4;
    }
}
