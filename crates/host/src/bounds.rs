//! The constants of this crate that can affect a verdict. The checker's `plan::bounds` lists those of all crates.

#[cfg(feature = "postgres")]
pub use overtake_postgres::bounds as postgres;

overtake_platform::bounds! {
    "Hosted clients" {
        /// At most this many ready tasks go before the main future, so that one that yields in a loop cannot starve it.
        MAX_TASKS_BEFORE_MAIN: usize = 64;
    }
    "Drivers that reject the simulated MongoDB" {
        /// Handshakes at most this many milliseconds apart show that a driver finds no server, because it then repeats
        /// them every 500 ms, and otherwise every 10 s.
        MAX_URGENT_HEARTBEAT: u64 = 1_000;
        /// A driver that rejects a server hangs up within this many milliseconds of the handshake.
        MAX_REJECTION_DELAY: u64 = 10;
        /// A client that fails more than this many milliseconds after its driver has hung up has waited for a server.
        MIN_SERVER_WAIT: u64 = 500;
    }
}
