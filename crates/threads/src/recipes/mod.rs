//! Curator's blocking mutexes.
pub mod mutex;
pub mod semaphore;
