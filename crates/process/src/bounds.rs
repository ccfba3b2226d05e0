//! The constants of this crate that can affect a verdict. The checker's `plan::bounds` lists those of all crates.

use std::time::Duration;

overtake_platform::bounds! {
    "Processes" {
        /// A client that exchanges this many messages with the servers without one step of the world is in a loop.
        MAX_TURNS_PER_STEP: usize = 10_000;
        /// A client may send or print this many bytes in one turn, because the checker keeps them in memory.
        MAX_TURN_BYTES: usize = 256 << 20;
        /// A process that uses no CPU for this many seconds during its turn waits for something outside the simulation.
        MAX_IDLE_PERIODS: u32 = 60;
        /// A forked client that has inherited a held lock is replaced this often, which takes about a minute.
        MAX_FORKS: usize = 240;
        /// After this many seconds, a child that spins on such a lock, or whose parent has died, ends itself.
        MAX_SECONDS_FOR_LOCKS: u32 = 60;
    }
    "Replays on real servers" {
        /// A real server must be ready within this time, which allows for a JVM on a busy machine.
        MAX_SERVER_START: Duration = Duration::from_secs(120);
        /// A real server that has not sent an expected reply within this time differs from the simulated one.
        MAX_REPLY_TIME: Duration = Duration::from_secs(30);
        /// A program that runs alone is abandoned after this many turns, because it may be an endless worker.
        MAX_REAL_TURNS: usize = 100_000;
    }
}
