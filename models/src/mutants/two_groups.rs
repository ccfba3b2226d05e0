//! Mutants for two groups that change together: the naive version, and each fix with one part missing.

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::{DataEnvironment, HashTableClient as _};
use overtake_recipes::data::group::keys;
use overtake_recipes::data::two_groups::{Group, Lists, Pair, intent, locked};
use overtake_recipes::data::{compare_and_set, until_done};
use overtake_sim::program::Context;

/// Compare-and-set on one group, then on the other. Two clients that change the first in one order change the second in
/// the other.
pub async fn one_then_the_other(ctx: &Context, pair: Pair<'_>, key: &str) -> Result<(), StoreError> {
    let dht = ctx.hash_table();
    for group in [pair.first, pair.second] {
        until_done(ctx, async || {
            let read = keys(&dht, group).await?;
            let (mut keys, version) = read.map_or((Vec::new(), None), |(keys, version)| (keys, Some(version)));
            if keys.iter().any(|k| k == key) {
                return Ok(Some(()));
            }
            keys.push(key.to_owned());
            Ok(compare_and_set(&dht, group, keys.into(), version, pair.life).await?.then_some(()))
        })
        .await?;
    }
    Ok(())
}

/// Reads the two groups separately, so they may be from different moments.
pub async fn read_each(ctx: &Context, pair: Pair<'_>) -> Result<Lists, StoreError> {
    let dht = ctx.hash_table();
    let list = |read: Option<(Vec<String>, _)>| read.map_or(Vec::new(), |(keys, _)| keys);
    Ok((list(keys(&dht, pair.first).await?), list(keys(&dht, pair.second).await?)))
}

/// Writes the groups with SET under the leases, so a holder whose leases have expired overwrites its successor's write.
pub async fn locked_by_set(ctx: &Context, pair: Pair<'_>, key: &str, token: &str) -> Result<(), StoreError> {
    let held = locked::enter(ctx, pair, token).await?;
    let dht = ctx.hash_table();
    for group in [pair.first, pair.second] {
        let mut list = keys(&dht, group).await?.map_or(Vec::new(), |(keys, _)| keys);
        list.push(key.to_owned());
        dht.set(group, list.into(), pair.life).await?;
    }
    locked::leave(ctx, held).await
}

/// Copies the first group over the second with SET, so a late copy undoes newer ones.
pub async fn redo_by_set(ctx: &Context, pair: Pair<'_>, key: &str) -> Result<(), StoreError> {
    let dht = ctx.hash_table();
    until_done(ctx, async || {
        let (Group { mut keys, mut changes, version }, second) = Group::read_both(&dht, pair).await?;
        if second.changes == changes {
            if keys.iter().any(|k| k == key) {
                return Ok(Some(()));
            }
            keys.push(key.to_owned());
            changes += 1;
            if !compare_and_set(&dht, pair.first, Group::record(&keys, changes), version, pair.life).await? {
                return Ok(None);
            }
        }
        dht.set(pair.second, Group::record(&keys, changes), pair.life).await?;
        Ok(keys.iter().any(|k| k == key).then_some(()))
    })
    .await
}

/// Assumes that groups with the same change count hold the same list. Counts are reused after a group is lost.
pub async fn read_by_numbers_alone(ctx: &Context, pair: Pair<'_>) -> Result<Lists, StoreError> {
    let dht = ctx.hash_table();
    until_done(ctx, async || {
        let (first, second) = Group::read_both(&dht, pair).await?;
        let (behind, key, ahead) = match first.changes.cmp(&second.changes) {
            std::cmp::Ordering::Equal => return Ok(Some((first.keys, second.keys))),
            std::cmp::Ordering::Greater => (second, pair.second, first),
            std::cmp::Ordering::Less => (first, pair.first, second),
        };
        compare_and_set(&dht, key, Group::record(&ahead.keys, ahead.changes), behind.version, pair.life).await?;
        Ok(None)
    })
    .await
}

/// Does not compare the intent record's number with that of the groups, so a late helper repeats the change.
pub async fn intent_without_number(ctx: &Context, pair: Pair<'_>, record: &str, key: &str) -> Result<(), StoreError> {
    let dht = ctx.hash_table();
    until_done(ctx, async || {
        intent::announce(ctx, pair, record, key).await?;
        let Some(intent) = dht.get(record).await? else {
            return Ok(Group::read(&dht, pair.first).await?.has(key).then_some(()));
        };
        for name in [pair.first, pair.second] {
            let mut group = Group::read(&dht, name).await?;
            group.keys.push(intent.data.text("add").to_owned());
            let changed = Group::record(&group.keys, intent.data.int("change"));
            if !compare_and_set(&dht, name, changed, group.version, pair.life).await? {
                return Ok(None);
            }
        }
        dht.del_if(record, intent.version).await?;
        Ok((intent.data.text("add") == key).then_some(()))
    })
    .await
}

/// Deletes the intent record before changing the second group, so a crash in between loses the change.
pub async fn intent_deleted_early(ctx: &Context, pair: Pair<'_>, record: &str, key: &str) -> Result<(), StoreError> {
    let dht = ctx.hash_table();
    until_done(ctx, async || {
        intent::announce(ctx, pair, record, key).await?;
        let Some(intent) = dht.get(record).await? else {
            return Ok(Group::read(&dht, pair.first).await?.has(key).then_some(()));
        };
        let Some(keys) = intent::apply(&dht, pair.first, &intent.data, pair.life).await? else { return Ok(None) };
        dht.del_if(record, intent.version).await?;
        let second = intent::apply(&dht, pair.second, &intent.data, pair.life).await?;
        Ok((second.is_some() && keys.iter().any(|k| k == key)).then_some(()))
    })
    .await
}
