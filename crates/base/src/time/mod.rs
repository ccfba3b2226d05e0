//! Time in simulations: a seeded random number generator, and distributions of durations.

pub mod distribution;
pub mod duration;
pub mod rng;

pub use distribution::Distribution;
pub use rng::Rng;
