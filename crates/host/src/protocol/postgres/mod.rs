//! PostgreSQL's protocol. The server is real, so messages are passed on and not interpreted.

pub mod in_check;
mod statements;
