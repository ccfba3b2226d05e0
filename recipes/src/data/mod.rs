//! Recipes on hash tables, documents and queues as ordinary `async` Rust.
//!
//! Like all recipes, they use only the traits of [`crate::client`], so they can run in production with an
//! implementation of those. An `Err` is a store's reply. Calls that time out or cannot reach the store are retried.

pub mod group;
pub mod lease;
pub mod optimistic;
pub mod orders;
pub mod search;
pub mod two_groups;

use std::time::Duration;

use crate::StoreError;
use crate::client::stores::{DataEnvironment, Expiration, HashTableClient, Updated, Value, Version};

/// The delay before a retry.
pub const PAUSE: Duration = Duration::from_millis(50);

/// Runs `round` until the store replies, with a delay between attempts.
pub async fn until_done<E: DataEnvironment, T>(
    env: &E,
    round: impl AsyncFn() -> Result<Option<T>, StoreError>,
) -> Result<T, StoreError> {
    loop {
        match round().await {
            Ok(Some(answer)) => return Ok(answer),
            Ok(None) => {}
            Err(StoreError::Unknown | StoreError::Unavailable) => env.sleep(PAUSE).await,
            Err(error) => return Err(error),
        }
    }
}

/// Stores a value if the item still has the version that was read, or is still absent. Returns whether it was stored.
/// `life` applies only to a new item, because UPDATE keeps the expiration.
pub async fn compare_and_set<D: HashTableClient>(
    dht: &D,
    key: &str,
    value: Value,
    version: Option<Version>,
    life: Expiration,
) -> Result<bool, StoreError> {
    match version {
        Some(version) => Ok(dht.update(key, value, version).await? == Updated::Stored),
        None => dht.put(key, value, life).await,
    }
}
