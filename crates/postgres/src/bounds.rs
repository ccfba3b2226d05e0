//! The constants of this crate that can affect a verdict. The checker's `plan::bounds` lists those of all crates.

use std::time::Duration;

overtake_platform::bounds! {
    "PostgreSQL" {
        /// A server that takes longer to start, or for one statement, is stuck.
        MAX_STATEMENT_TIME: Duration = Duration::from_secs(120);
        /// A backend connects to the gate right after its greeting, so one that takes longer never will.
        MAX_ADOPTION_TIME: Duration = Duration::from_secs(20);
        /// A statement that survives this many cancellations catches them.
        MAX_CANCELS: usize = 16;
    }
}
