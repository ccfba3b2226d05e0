//! Carries bytes between clients and protocols, in a search and on a real port. It knows no particular protocol.

pub mod port;
pub mod socket;
