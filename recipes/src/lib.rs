//! Recipes for ZooKeeper and data stores, as ordinary `async` Rust.
//!
//! This crate does not depend on the checker. Recipes use only the traits of [`client`], so they can run in production
//! with an implementation of those.
#![allow(
    async_fn_in_trait,
    reason = "a recipe runs in the task that polls it, as `Environment::spawn` has it: nobody asks for Send"
)]
pub mod client;
mod compat;
pub mod data;
pub mod locks;

pub use client::environment::Environment;
pub use client::resource::{FencedResource, Stale, Token};
pub use client::stores::{DataEnvironment, StoreError, Value};
pub use client::zookeeper::{
    AddWatchMode, CreateMode, EventKind, Op, OpResult, SessionState, Stat, Watch, WatchedEvent, ZkError, ZooKeeper,
};
pub use locks::fencing::fencing_token;
pub use locks::{Acquired, Lock, LockError, ParentLock, PredecessorLock};

#[doc(hidden)]
pub use compat::*;
