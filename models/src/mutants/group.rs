//! Mutants of the group recipe. Most are plausible variations of its compare-and-set loop.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use overtake_recipes::client::stores::{
    DataEnvironment, Expiration, HashTableClient as _, Node, Updated, Value, Version,
};
use overtake_recipes::data::PAUSE;
use overtake_recipes::data::group::{GroupError, add, items, keys};
use overtake_recipes::{Environment, StoreError};
use overtake_sim::program::Context;

/// The group is written back with SET: the later of two writers drops the key of the earlier.
pub async fn plain_set(ctx: &Context, group: &str, key: &str) -> Result<(), GroupError> {
    let dht = ctx.hash_table();
    let mut list = keys(&dht, group).await?.map_or(Vec::new(), |(keys, _)| keys);
    list.push(key.to_owned());
    Ok(dht.set(group, list.into(), Expiration::Never).await?)
}

/// Does not handle a missing group: UPDATE never succeeds, and the loop mistakes that for a conflict.
pub async fn absence_forgotten(ctx: &Context, group: &str, key: &str) -> Result<(), GroupError> {
    let dht = ctx.hash_table();
    loop {
        let (mut list, version) = keys(&dht, group).await?.unwrap_or((Vec::new(), Version(0)));
        list.push(key.to_owned());
        if dht.update(group, list.into(), version).await? == Updated::Stored {
            return Ok(());
        }
    }
}

/// After a lost reply, the next round adds the key without checking whether it is present.
pub async fn blind_retry(ctx: &Context, group: &str, key: &str) -> Result<(), GroupError> {
    let dht = ctx.hash_table();
    let round = async || {
        let (mut list, version) = keys(&dht, group).await?.unwrap_or((Vec::new(), Version(0)));
        list.push(key.to_owned());
        dht.update(group, list.into(), version).await
    };
    loop {
        match round().await {
            Ok(Updated::Stored) => return Ok(()),
            Ok(_) => {}
            Err(StoreError::Unknown) => ctx.sleep(PAUSE).await,
            Err(error) => return Err(error.into()),
        }
    }
}

/// Under constant contention, the loop can lose every round and never return.
pub async fn unbounded(ctx: &Context, group: &str, key: &str) -> Result<(), GroupError> {
    loop {
        match add(ctx, group, key, 1).await {
            Err(GroupError::TooManyRounds) => {}
            outcome => return outcome,
        }
    }
}

/// Drops the keys whose items it cannot read, although their node may only be down.
pub async fn found_written_back(ctx: &Context, group: &str, key: &str) -> Result<(), GroupError> {
    let dht = ctx.hash_table();
    let Some((keys, version)) = keys(&dht, group).await? else { return Err(StoreError::BadRequest.into()) };
    let mut list = Vec::new();
    for old in keys {
        if let Ok(Some(_)) = dht.get(&old).await {
            list.push(old);
        }
    }
    list.push(key.to_owned());
    dht.update(group, list.into(), version).await?;
    Ok(())
}

/// Writes back the result of GetGroup, which holds items instead of keys.
pub async fn items_for_keys(ctx: &Context, group: &str, key: &str) -> Result<(), GroupError> {
    let dht = ctx.hash_table();
    let Some((_, version)) = keys(&dht, group).await? else { return Err(StoreError::BadRequest.into()) };
    let mut list = items(&dht, group).await?;
    list.push(key.into());
    dht.update(group, Value::List(list), version).await?;
    Ok(())
}

/// Adds the key before it stores the item, so a crash in between leaves a dangling key.
pub async fn key_before_item(ctx: &Context, group: &str, key: &str, item: Value) -> Result<(), GroupError> {
    add(ctx, group, key, 2).await?;
    Ok(ctx.hash_table().set(key, item, Expiration::Never).await?)
}

/// GetGroup that appends its results node by node, so the most recent item is no longer the first.
pub async fn in_node_order(ctx: &Context, group: &str) -> Result<Vec<Value>, StoreError> {
    let dht = ctx.hash_table();
    let mut by_node: BTreeMap<Node, Vec<String>> = BTreeMap::new();
    for key in keys(&dht, group).await?.map_or(Vec::new(), |(keys, _)| keys) {
        by_node.entry(dht.owner(&key)).or_default().push(key);
    }
    let mut results = Vec::new();
    for found in join_all(by_node.iter().map(|(node, keys)| dht.get_many(*node, keys))).await {
        results.extend(found?.into_iter().flatten().map(|item| item.data));
    }
    Ok(results)
}

/// GetGroup with one call per key: N + 1 calls, regardless of which nodes own the keys.
pub async fn one_by_one(ctx: &Context, group: &str) -> Result<Vec<Value>, StoreError> {
    let (dht, mut items) = (ctx.hash_table(), Vec::new());
    for key in keys(&dht, group).await?.map_or(Vec::new(), |(keys, _)| keys) {
        items.extend(dht.get(&key).await?.map(|item| item.data));
    }
    Ok(items)
}
