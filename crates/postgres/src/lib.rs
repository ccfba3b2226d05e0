//! A real, throw-away PostgreSQL as a memoised transition function. No SQL is parsed or simulated.
//!
//! A state is a dump of the tables, a script that rebuilds each session, and a log of the steps since the dump. To
//! compute a new step, the server restores the dump, replays the log and takes the step. A library that is preloaded
//! into it parks each backend when it waits, so only one runs at a time.
//!
//! | module | |
//! |---|---|
//! | `server` | the value that a search copies and hashes |
//! | `oracle` | the memo of steps |
//! | `state`, `script` | what identifies a state |
//! | `database` | restoring a state, and taking a step from it |
//! | `cluster` | the server's processes |
//! | `stock` | a server without the library, for `replay --real` |
//!
//! This crate has no stable API.

pub mod bounds;
mod cluster;
mod database;
mod describe;
mod digest;
mod messages;
mod oracle;
mod orders;
mod script;
mod server;
mod state;
#[doc(hidden)]
pub mod stock;
#[cfg(test)]
mod tests;
mod time;
mod variant;
pub mod wire;

pub use self::cluster::installation::use_programs_in;
pub use self::messages::{Ask, Messages, Reply, Request};
pub use self::server::{Event, KIND, Postgres};

type Result<T> = std::result::Result<T, overtake_platform::Refusal>;
