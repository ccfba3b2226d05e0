//! Two groups that must change together: a key is in both, in the same order, or in neither.
//!
//! The table compares the version of one key, and cannot change two keys atomically. With a compare-and-set on each,
//! two clients can leave the groups in different orders, and a crash between the writes leaves them inconsistent
//! forever.
//!
//! There are four fixes. The table gives the calls for an uncontended add:
//!
//! | fix | calls | idea |
//! |---|---:|---|
//! | [`one_record`] | 2 | both groups are one value |
//! | [`redo`] | 4 | the first group is a redo log for the second |
//! | [`intent`] | 8 | a separate record logs the change, and any client can apply it |
//! | [`locked`] | 10 | a lease for each group, in the order of their names, and versions as fencing numbers |
//!
//! All four retry until the add is complete. A caller can drop the future, which has the effect of a crash.
//!
//! Only with a single record do both groups expire together. After an expiry, [`redo`] and [`locked`] reconcile the
//! groups on the next access. [`intent`] may never do so, because only the intent record knows of the change.

use super::{compare_and_set, until_done};
use crate::StoreError;
use crate::client::stores::{DataEnvironment, Expiration, HashTableClient, Value, Version, doc};

/// The keys of two groups. All clients must name them in the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pair<'a> {
    /// The group that is changed first.
    pub first: &'a str,
    /// The other group.
    pub second: &'a str,
    /// A new group's time to live.
    pub life: Expiration,
}

/// The keys in both groups, as one reader sees them.
pub type Lists = (Vec<String>, Vec<String>);

/// A group that counts its changes.
#[derive(Debug)]
pub struct Group {
    /// Its keys.
    pub keys: Vec<String>,
    /// The number of changes.
    pub changes: i64,
    /// The version, or `None` if the group does not exist.
    pub version: Option<Version>,
}

impl Group {
    /// Reads a group from the table.
    pub async fn read<D: HashTableClient>(dht: &D, key: &str) -> Result<Self, StoreError> {
        let item = dht.get(key).await?;
        let data = item.as_ref().map(|item| &item.data);
        Ok(Self {
            keys: data.and_then(|data| data.at("keys")).map_or(Vec::new(), Value::strings),
            changes: data.map_or(0, |data| data.int("changes")),
            version: item.as_ref().map(|item| item.version),
        })
    }

    /// Reads both groups, the second one first.
    pub async fn read_both<D: HashTableClient>(dht: &D, pair: Pair<'_>) -> Result<(Self, Self), StoreError> {
        let second = Self::read(dht, pair.second).await?;
        Ok((Self::read(dht, pair.first).await?, second))
    }

    /// Encodes the group for the table.
    pub fn record(keys: &[String], changes: i64) -> Value {
        doc([("keys", keys.to_vec().into()), ("changes", changes.into())])
    }

    /// Whether the key is in it.
    pub fn has(&self, key: &str) -> bool {
        self.keys.iter().any(|k| k == key)
    }
}

/// One record holds both groups, so one version covers both. They are read, expire and are lost together, and all
/// writers contend for the one record.
pub mod one_record {
    use super::*;

    async fn groups<D: HashTableClient>(dht: &D, record: &str) -> Result<(Lists, Option<Version>), StoreError> {
        let list = |value: &Value, field: &str| value.at(field).map_or(Vec::new(), Value::strings);
        Ok(match dht.get(record).await? {
            Some(item) => ((list(&item.data, "first"), list(&item.data, "second")), Some(item.version)),
            None => (Lists::default(), None),
        })
    }

    /// Adds a key to both groups. `life` is the record's time to live if this call creates it.
    pub async fn add<E: DataEnvironment>(env: &E, record: &str, key: &str, life: Expiration) -> Result<(), StoreError> {
        let dht = env.hash_table();
        until_done(env, async || {
            let ((mut first, mut second), version) = groups(&dht, record).await?;
            if first.iter().any(|k| k == key) {
                return Ok(Some(()));
            }
            first.push(key.to_owned());
            second.push(key.to_owned());
            let both = doc([("first", first.into()), ("second", second.into())]);
            Ok(compare_and_set(&dht, record, both, version, life).await?.then_some(()))
        })
        .await
    }

    /// Reads both groups in one call.
    pub async fn read<E: DataEnvironment>(env: &E, record: &str) -> Result<Lists, StoreError> {
        let dht = env.hash_table();
        until_done(env, async || Ok(Some(groups(&dht, record).await?.0))).await
    }
}

/// The first group acts as a redo log, from which any client can update the second.
///
/// A change commits when it is written to the first group. The second lags by one change until the writer or another
/// client copies it, and no new change starts before that. An add takes four calls, as many as the unsafe version.
pub mod redo {
    use super::*;

    /// Adds a key to both groups.
    pub async fn add<E: DataEnvironment>(env: &E, pair: Pair<'_>, key: &str) -> Result<(), StoreError> {
        let dht = env.hash_table();
        until_done(env, async || {
            let (mut first, second) = Group::read_both(&dht, pair).await?;
            if !level(&dht, pair, &first, &second).await? {
                return Ok(None);
            }
            if first.has(key) {
                return Ok(Some(()));
            }
            first.keys.push(key.to_owned());
            let record = Group::record(&first.keys, first.changes + 1);
            let done = compare_and_set(&dht, pair.first, record.clone(), first.version, pair.life).await?
                && compare_and_set(&dht, pair.second, record, second.version, pair.life).await?;
            Ok(done.then_some(()))
        })
        .await
    }

    /// Returns whether the groups have the same changes, and otherwise updates the one that lags. Change numbers are
    /// reused after a group is lost, so the lists are compared too. If they differ, the first group wins.
    async fn level<D: HashTableClient>(
        dht: &D,
        pair: Pair<'_>,
        first: &Group,
        second: &Group,
    ) -> Result<bool, StoreError> {
        if first.changes == second.changes && first.keys == second.keys {
            return Ok(true);
        }
        let (behind, key, ahead) = match first.changes >= second.changes {
            true => (second, pair.second, first),
            // Only when the first was forgotten.
            false => (first, pair.first, second),
        };
        compare_and_set(dht, key, Group::record(&ahead.keys, ahead.changes), behind.version, pair.life).await?;
        Ok(false)
    }

    /// Reads both groups, and updates the second if it lags. Otherwise, this takes two calls.
    pub async fn read<E: DataEnvironment>(env: &E, pair: Pair<'_>) -> Result<Lists, StoreError> {
        let dht = env.hash_table();
        until_done(env, async || {
            let (first, second) = Group::read_both(&dht, pair).await?;
            let level = level(&dht, pair, &first, &second).await?;
            Ok(level.then_some((first.keys, second.keys)))
        })
        .await
    }
}

/// An intent record: a client logs a change first, and any client that finds the record applies it.
///
/// PUT creates the record only if it is absent, which serialises the changes. The record holds the change and its
/// number. A group accepts only its next change, so a late helper or a delayed call has no effect. The record is
/// deleted by version once both groups have the change. This works for any change and any number of groups.
pub mod intent {
    use super::*;

    /// Adds a key to both groups, using the intent record under the given key.
    pub async fn add<E: DataEnvironment>(env: &E, pair: Pair<'_>, record: &str, key: &str) -> Result<(), StoreError> {
        until_done(env, async || {
            announce(env, pair, record, key).await?;
            // Whoever's change it is.
            let keys = complete(env, pair, record).await?;
            Ok(keys.filter(|keys| keys.iter().any(|k| k == key)).map(drop))
        })
        .await
    }

    /// Logs the intent to add the key, unless the key is present or another intent is pending.
    pub async fn announce<E: DataEnvironment>(
        env: &E,
        pair: Pair<'_>,
        record: &str,
        key: &str,
    ) -> Result<(), StoreError> {
        let dht = env.hash_table();
        let first = Group::read(&dht, pair.first).await?;
        if !first.has(key) {
            let intent = doc([("change", (first.changes + 1).into()), ("add", key.into())]);
            dht.put(record, intent, Expiration::Never).await?;
        }
        Ok(())
    }

    /// Applies and deletes the pending intent, if any. Returns the resulting keys of the first group.
    async fn complete<E: DataEnvironment>(
        env: &E,
        pair: Pair<'_>,
        record: &str,
    ) -> Result<Option<Vec<String>>, StoreError> {
        let dht = env.hash_table();
        let Some(intent) = dht.get(record).await? else {
            // Nothing is to be done: both groups have what the first has.
            return Ok(Some(Group::read(&dht, pair.first).await?.keys));
        };
        let Some(keys) = apply(&dht, pair.first, &intent.data, pair.life).await? else { return Ok(None) };
        if apply(&dht, pair.second, &intent.data, pair.life).await?.is_none() {
            return Ok(None);
        }
        dht.del_if(record, intent.version).await?;
        Ok(Some(keys))
    }

    /// Applies the change to one group if it is the group's next. Returns `None` after a concurrent change.
    pub async fn apply<D: HashTableClient>(
        dht: &D,
        group: &str,
        intent: &Value,
        life: Expiration,
    ) -> Result<Option<Vec<String>>, StoreError> {
        let Group { mut keys, changes, version } = Group::read(dht, group).await?;
        let change = intent.int("change");
        if changes >= change {
            return Ok(Some(keys));
        }
        keys.push(intent.text("add").to_owned());
        let stored = compare_and_set(dht, group, Group::record(&keys, change), version, life).await?;
        Ok(stored.then_some(keys))
    }

    /// Reads both groups after applying a pending intent. Without one, this takes two calls. Equal numbers imply equal
    /// changes, although the groups are read at different times.
    pub async fn read<E: DataEnvironment>(env: &E, pair: Pair<'_>, record: &str) -> Result<Lists, StoreError> {
        let dht = env.hash_table();
        until_done(env, async || {
            let (first, second) = Group::read_both(&dht, pair).await?;
            if first.changes == second.changes {
                return Ok(Some((first.keys, second.keys)));
            }
            complete(env, pair, record).await?;
            Ok(None)
        })
        .await
    }
}

/// A lease per group, acquired in the order of their names, with versions as fencing numbers.
///
/// The lock order prevents deadlock. A lease can expire while its holder still writes, so every write is an UPDATE with
/// a version that was read under the lease. It fails once a later holder has written. A holder that crashes halfway
/// leaves the groups inconsistent, so the next holder starts by copying the first group over the second.
pub mod locked {
    use super::*;
    use crate::data::group::keys;
    use crate::data::lease::{self, Held, LIFE};

    /// Acquires both leases in the order of their names. The token must be unique.
    pub async fn enter<E: DataEnvironment>(env: &E, pair: Pair<'_>, token: &str) -> Result<[Held; 2], StoreError> {
        let mut names = [pair.first, pair.second].map(|group| format!("lease of {group}"));
        names.sort_unstable();
        let first = lease::acquire(env, &names[0], token, LIFE).await?;
        Ok([first, lease::acquire(env, &names[1], token, LIFE).await?])
    }

    /// Releases both leases.
    pub async fn leave<E: DataEnvironment>(env: &E, [first, second]: [Held; 2]) -> Result<(), StoreError> {
        lease::release(env, &second).await?;
        lease::release(env, &first).await
    }

    /// Under the leases, copies the first group over the second if they differ, adds the key if given, and returns both
    /// groups.
    async fn under_leases<E: DataEnvironment>(
        env: &E,
        pair: Pair<'_>,
        key: Option<&str>,
        token: &str,
    ) -> Result<Lists, StoreError> {
        let held = enter(env, pair, token).await?;
        let dht = env.hash_table();
        let group = async |name| {
            let group = keys(&dht, name).await?;
            Ok::<_, StoreError>(group.map_or((Vec::new(), None), |(keys, version)| (keys, Some(version))))
        };
        let lists = until_done(env, async || {
            let (second, of_second) = group(pair.second).await?;
            let (mut first, of_first) = group(pair.first).await?;
            if first != second {
                compare_and_set(&dht, pair.second, first.into(), of_second, pair.life).await?;
                return Ok(None);
            }
            let Some(key) = key.filter(|key| !first.iter().any(|k| k == key)) else { return Ok(Some((first, second))) };
            first.push(key.to_owned());
            let done = compare_and_set(&dht, pair.first, first.clone().into(), of_first, pair.life).await?
                && compare_and_set(&dht, pair.second, first.clone().into(), of_second, pair.life).await?;
            Ok(done.then(|| (first.clone(), first)))
        })
        .await?;
        leave(env, held).await?;
        Ok(lists)
    }

    /// Adds a key to both groups. The token must be unique.
    pub async fn add<E: DataEnvironment>(env: &E, pair: Pair<'_>, key: &str, token: &str) -> Result<(), StoreError> {
        under_leases(env, pair, Some(key), token).await.map(drop)
    }

    /// Reads both groups under the leases. The token must be unique.
    pub async fn read<E: DataEnvironment>(env: &E, pair: Pair<'_>, token: &str) -> Result<Lists, StoreError> {
        under_leases(env, pair, None, token).await
    }
}
