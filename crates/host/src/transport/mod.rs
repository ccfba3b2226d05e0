//! Carries bytes between clients and protocols, in a search and on a real port. It knows no particular protocol.

pub mod event_loop;
pub mod peer;
pub mod port;
pub mod sequential;
pub mod socket;
