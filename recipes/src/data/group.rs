//! Groups: a key whose value is a list of other keys, so that these can be read without a query.
//!
//! The table knows nothing of groups. It stores one value under one key, and compares one version. Everything else is a convention that
//! all writers keep:
//!
//! - an item is stored before its key is in a group, and is deleted after its key has left it, so that a crash leaves an item that nobody
//!   finds, never a key that leads nowhere;
//! - a group is changed by UPDATE with the version that was read, and *keys* are written back, never what was found under them;
//! - a group that is absent is made with PUT, which fails when somebody else makes it at the same time;
//! - a key is added only if it is not there, so that whoever got no answer may try again.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use thiserror::Error;

use super::{PAUSE, compare_and_set};
use crate::StoreError;
use crate::client::stores::{DataEnvironment, Expiration, HashTableClient, Node, Updated, Value, Version};

/// Why a group was not changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum GroupError {
    /// The last round ended so. After [`StoreError::Unknown`] the change may have been made, or may be made later.
    #[error("the group was not changed: {0}")]
    Store(#[from] StoreError),
    /// Others were faster in every round.
    #[error("the group was not changed: others were faster in every round")]
    TooManyRounds,
}

/// The keys of a group, and the version to change it by. `None` when there is no group.
pub async fn keys<D: HashTableClient>(dht: &D, group: &str) -> Result<Option<(Vec<String>, Version)>, StoreError> {
    Ok(dht.get(group).await?.map(|item| (item.data.strings(), item.version)))
}

/// GetGroup: the items of a group, in its order. Takes one call for the group and then one for each *node* that owns a key of it, all at
/// once. Keys under which nothing is found are left out, be it that the item is gone or that its node does not answer.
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

/// Adds a key to a group, which is made if it is absent, in so many rounds at most.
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

/// Takes a key out of a group, in so many rounds at most.
pub async fn remove<E: DataEnvironment>(env: &E, group: &str, key: &str, rounds: u32) -> Result<(), GroupError> {
    let without = |keys: &mut Vec<String>| {
        let before = keys.len();
        keys.retain(|k| k != key);
        keys.len() < before
    };
    change(env, group, rounds, without).await
}

/// Reads, changes, and writes back if nobody else has written since. `change` says whether there is anything to write.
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

/// Takes the key out of the group, then deletes the item.
pub async fn retract<E: DataEnvironment>(env: &E, group: &str, key: &str, rounds: u32) -> Result<(), GroupError> {
    remove(env, group, key, rounds).await?;
    env.hash_table().del(key).await?;
    Ok(())
}

/// Changes an item that is stored under its key and copied into denormalised groups: first the item, then the copies, one after the other.
/// The copies are stale until then; forever if the writer dies on the way, or if a group is not named.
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
