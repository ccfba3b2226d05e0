//! Statics cannot be found on this platform.
#![allow(missing_docs, reason = "the items stand in for documented ones")]

use crate::fork::ChildFailed;
use crate::sandbox::Sandbox;

#[derive(Debug)]
pub struct Statics;

impl Statics {
    pub fn snapshot() -> Self {
        Self
    }

    pub fn recheck(&self, _: &Sandbox, _: impl Fn(&dyn Fn()) -> Option<String>) -> Result<Option<String>, ChildFailed> {
        Ok(None)
    }
}

pub mod ledger {
    #[derive(Debug)]
    pub enum Suspects {}

    impl Suspects {
        pub fn settle(self, _: impl Fn() -> bool) {
            match self {}
        }
    }

    pub fn watching<T>(run: impl FnOnce() -> T) -> (T, Option<Suspects>) {
        (run(), None)
    }

    pub fn has_gaps() -> bool {
        true
    }

    pub fn any_claimed() -> bool {
        false
    }

    pub fn any_written() -> bool {
        false
    }

    pub fn lock_for_fork() -> impl Sized {}

    pub fn reset_all() {}

    pub fn reset() {}
}
