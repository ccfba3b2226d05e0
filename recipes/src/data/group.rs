//! Groups: a key whose value lists other keys, so that they can be read without a query.
//!
//! The table stores one value per key and compares one version. Groups are a convention that all writers must follow:
//!
//! - Store an item before adding its key to a group, and delete it after removing its key. A crash can then orphan an
//!   item, but never leaves a dangling key.
//! - Change a group by UPDATE with the version that was read. Write back the *keys*, never the items found under them.
//! - Create a missing group with PUT, which fails if another client creates it concurrently.
//! - Add a key only if it is absent, so that a retry after a lost reply is harmless.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use thiserror::Error;

use super::{PAUSE, compare_and_set};
use crate::StoreError;
use crate::client::stores::{DataEnvironment, Expiration, HashTableClient, Node, Updated, Value, Version};

/// Why a group was not changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum GroupError {
    /// The error of the last round. After [`StoreError::Unknown`], the change may have taken effect or may do so later.
    #[error("the group was not changed: {0}")]
    Store(#[from] StoreError),
    /// Every round conflicted with another writer.
    #[error("the group was not changed: others were faster in every round")]
    TooManyRounds,
}

/// Returns the keys of a group and its version, or `None` if the group does not exist.
pub async fn keys<D: HashTableClient>(dht: &D, group: &str) -> Result<Option<(Vec<String>, Version)>, StoreError> {
    Ok(dht.get(group).await?.map(|item| (item.data.strings(), item.version)))
}

/// GetGroup: returns the items of a group in order. It makes one call for the group, and then one concurrent call to
/// each *node* that owns one of its keys. It skips a key whose item is missing or whose node does not reply.
pub async fn items<D: HashTableClient>(dht: &D, group: &str) -> Result<Vec<Value>, StoreError> {
    let keys = keys(dht, group).await?.map_or(Vec::new(), |(keys, _)| keys);
    let mut by_node: BTreeMap<Node, (Vec<usize>, Vec<String>)> = BTreeMap::new();
    for (place, key) in keys.into_iter().enumerate() {
        let (places, keys) = by_node.entry(dht.owner(&key)).or_default();
        places.push(place);
        keys.push(key);
    }
    let batches = by_node.into_iter().map(async |(node, (places, keys))| {
        let found = dht.get_many(node, &keys).await.unwrap_or_default();
        places.into_iter().zip(found).collect::<Vec<_>>()
    });
    let mut found = join_all(batches).await.concat();
    found.sort_unstable_by_key(|(place, _)| *place);
    Ok(found.into_iter().filter_map(|(_, item)| Some(item?.data)).collect())
}

/// Adds a key to a group within a limited number of rounds. Creates the group if it is missing.
pub async fn add<E: DataEnvironment>(env: &E, group: &str, key: &str, rounds: u32) -> Result<(), GroupError> {
    let with = |keys: &mut Vec<String>| {
        let absent = !keys.iter().any(|k| k == key);
        if absent {
            keys.push(key.to_owned());
        }
        absent
    };
    change(env, group, rounds, with).await
}

/// Removes a key from a group within a limited number of rounds.
pub async fn remove<E: DataEnvironment>(env: &E, group: &str, key: &str, rounds: u32) -> Result<(), GroupError> {
    let without = |keys: &mut Vec<String>| {
        let before = keys.len();
        keys.retain(|k| k != key);
        keys.len() < before
    };
    change(env, group, rounds, without).await
}

/// A compare-and-set loop. `change` returns whether there is anything to write.
async fn change<E: DataEnvironment>(
    env: &E,
    group: &str,
    rounds: u32,
    change: impl Fn(&mut Vec<String>) -> bool,
) -> Result<(), GroupError> {
    let dht = env.hash_table();
    let round = async || {
        let (mut keys, version) = keys(&dht, group).await?.map_or((Vec::new(), None), |(keys, v)| (keys, Some(v)));
        Ok(!change(&mut keys) || compare_and_set(&dht, group, keys.into(), version, Expiration::Never).await?)
    };
    let mut last = GroupError::TooManyRounds;
    for _ in 0..rounds {
        last = match round().await {
            Ok(true) => return Ok(()),
            Ok(false) => GroupError::TooManyRounds,
            Err(error @ (StoreError::Unknown | StoreError::Unavailable)) => {
                env.sleep(PAUSE).await;
                error.into()
            }
            Err(error) => return Err(error.into()),
        };
    }
    Err(last)
}

/// Stores an item, then adds its key.
pub async fn publish<E: DataEnvironment>(
    env: &E,
    group: &str,
    key: &str,
    item: Value,
    rounds: u32,
) -> Result<(), GroupError> {
    env.hash_table().set(key, item, Expiration::Never).await?;
    add(env, group, key, rounds).await
}

/// Removes the key from the group, then deletes the item.
pub async fn retract<E: DataEnvironment>(env: &E, group: &str, key: &str, rounds: u32) -> Result<(), GroupError> {
    remove(env, group, key, rounds).await?;
    env.hash_table().del(key).await?;
    Ok(())
}

/// Updates an item, and then each of its copies in denormalised groups. The copies are stale in between. They stay
/// stale if the writer crashes, or if the caller omits a group.
pub async fn change_copies<E: DataEnvironment>(
    env: &E,
    key: &str,
    old: &Value,
    new: &Value,
    groups: &[&str],
) -> Result<(), StoreError> {
    let dht = env.hash_table();
    dht.set(key, new.clone(), Expiration::Never).await?;
    for group in groups {
        while let Some(read) = dht.get(group).await? {
            let mut copies = read.data.as_list().unwrap_or_default().to_vec();
            copies.iter_mut().filter(|copy| *copy == old).for_each(|copy| *copy = new.clone());
            if dht.update(group, Value::List(copies), read.version).await? != Updated::Moved {
                break;
            }
        }
    }
    Ok(())
}
