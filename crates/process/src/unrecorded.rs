//! Stands in for `real` in a build without that feature, in which nothing is recorded.

pub mod tape {
    use std::sync::Arc;
    use std::task::Poll;

    use crate::Command;
    use crate::instance::Launch;
    use crate::turn::{Reaction, Turn};

    pub enum Tape {}

    impl Tape {
        pub fn start(_: &Command, _: &Launch) -> Option<Self> {
            None
        }

        pub fn push(&mut self, _: Turn, _: Arc<Reaction>) {}

        pub fn mark(&self, poll: Poll<Result<(), String>>) -> Poll<Result<(), String>> {
            poll
        }
    }
}
