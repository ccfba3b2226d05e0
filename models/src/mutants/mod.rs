//! Mutants: recipes that are wrong in one thing each, which their scenarios must find.

pub mod fencing;
pub mod group;
pub mod lease;
pub mod lock;
pub mod optimistic;
pub mod orders;
pub mod search;
pub mod semaphore;
pub mod two_groups;
