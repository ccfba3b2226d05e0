//! Mutants: recipes with one deliberate bug each, which their scenarios must find.

/// Implements `new` and `queue` for a tuple struct around a `Queue`.
macro_rules! in_queue {
    () => {
        fn new(env: E, parent: &str) -> Self {
            Self(Queue::new(env, parent))
        }

        fn queue(&self) -> &Queue<E> {
            &self.0
        }
    };
}

pub mod fencing;
pub mod group;
pub mod leader_election;
pub mod leader_latch;
pub mod lease;
pub mod lock;
pub mod optimistic;
pub mod orders;
pub mod read_write;
pub mod search;
pub mod semaphore;
pub mod two_groups;
