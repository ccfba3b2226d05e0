//! The production code: a lock, a counter and a cart. The scenarios that check it are in `tests/scenarios`.

pub mod cart;
pub mod counter;
pub mod lock;
