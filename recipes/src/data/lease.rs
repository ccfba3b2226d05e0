//! A lease: a lock built from PUT with an expiration, an owner's token and a fencing number.
//!
//! PUT stores only if the key is absent, so exactly one contender gets the lease. The expiration frees the lease if its
//! holder crashes. A live holder is not notified of an expiry. A release must therefore delete only the holder's *own*
//! lease, and the protected resource must reject writes from a former holder.
//!
//! The **fencing number** is the version of the lease itself. The node assigns it atomically with the grant, and
//! assigns a higher one to every later grant. A number drawn from a counter after the grant is unsafe, because a former
//! holder may draw the higher one. Versions reset when the node restarts and are meaningless on another node, so no
//! lease is safe in those cases.

use std::time::Duration;

use super::{PAUSE, compare_and_set, until_done};
use crate::StoreError;
use crate::client::stores::{DataEnvironment, Expiration, HashTableClient, Value, Version, doc};

/// A typical time to live.
pub const LIFE: Expiration = Expiration::After(Duration::from_secs(10));

/// A granted lease. It may expire at any moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Held {
    /// The key of the lease.
    pub key: String,
    /// The version of the lease, which is used to release it and as its fencing number.
    pub version: Version,
}

impl Held {
    /// Returns the fencing number, which increases with every grant until the node restarts.
    pub fn number(&self) -> i64 {
        self.version.0.cast_signed()
    }
}

/// Waits until the lease is granted. The token must be unique, and `life` is the lease's time to live.
pub async fn acquire<E: DataEnvironment>(
    env: &E,
    key: &str,
    token: &str,
    life: Expiration,
) -> Result<Held, StoreError> {
    let dht = env.hash_table();
    let granted = async || {
        match dht.put(key, token.into(), life).await {
            // The answer does not tell the version; and after no answer, or a refusal, the lease may be this client's own.
            Ok(_) | Err(StoreError::Unknown) => dht.get(key).await,
            Err(error) => Err(error),
        }
    };
    loop {
        match granted().await {
            Ok(Some(lease)) if lease.data.as_text().is_some_and(|owner| owner == token) => {
                return Ok(Held { key: key.to_owned(), version: lease.version });
            }
            Ok(_) | Err(StoreError::Unknown | StoreError::Unavailable) => env.sleep(PAUSE).await,
            Err(error) => return Err(error),
        }
    }
}

/// Releases the lease if the caller still holds it. If the call gets no reply, the lease expires by itself.
pub async fn release<E: DataEnvironment>(env: &E, held: &Held) -> Result<(), StoreError> {
    match env.hash_table().del_if(&held.key, held.version).await {
        Ok(_) | Err(StoreError::Unknown | StoreError::Unavailable) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Writes the protected record, or returns `false` if a later holder has written it. The record carries its writer's
/// fencing number, and is updated by compare-and-set.
pub async fn write_fenced<E: DataEnvironment>(
    env: &E,
    record: &str,
    value: Value,
    number: i64,
) -> Result<bool, StoreError> {
    let dht = env.hash_table();
    until_done(env, async || {
        let found = dht.get(record).await?;
        if found.as_ref().is_some_and(|found| found.data.int("number") > number) {
            return Ok(Some(false));
        }
        let data = doc([("number", number.into()), ("value", value.clone())]);
        let version = found.map(|found| found.version);
        Ok(compare_and_set(&dht, record, data, version, Expiration::Never).await?.then_some(true))
    })
    .await
}
