//! Curator's mutexes as threads know them: blocking, and owned by a thread.
pub mod mutex;
pub mod semaphore;
