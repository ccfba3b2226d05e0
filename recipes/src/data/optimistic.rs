//! Optimistic locking: read a document, change it, and replace it if its version is unchanged. Otherwise, retry.
//!
//! All writers must follow this scheme. A write that does not increment the version can be overwritten by an earlier
//! reader.

use thiserror::Error;

use crate::client::library::RetryPolicy;
use crate::client::stores::documents::{Filter, Op, Response, and, eq};
use crate::client::stores::{DocumentsClient, Value};
use crate::{DataEnvironment, StoreError};

/// Why an update failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum OptimisticError {
    /// Nothing matches the filter.
    #[error("nothing matches")]
    NotFound,
    /// The retries are exhausted.
    #[error("the attempts are used up")]
    GaveUp,
    /// The store's error.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Waits before the next attempt. Returns `false` if the retries are exhausted.
pub async fn again<E: DataEnvironment>(env: &E, policy: &RetryPolicy, retries: &mut u32) -> bool {
    let Some(pause) = policy.pause(*retries, |below| env.jitter(below)) else { return false };
    *retries += 1;
    if !pause.is_zero() {
        env.sleep(pause).await;
    }
    true
}

/// The first document that matches.
pub async fn read<E: DataEnvironment>(
    env: &E,
    collection: &'static str,
    filter: &Filter,
) -> Result<Value, OptimisticError> {
    env.documents().find_one(collection, filter.clone()).await?.ok_or(OptimisticError::NotFound)
}

/// The document, if it still has the version that was read.
pub fn unchanged(read: &Value) -> Filter {
    and([eq("_id", read.at("_id").cloned().unwrap_or_default()), eq("version", read.int("version"))])
}

/// Applies `change` to the first matching document, and returns the document as written. `change` is called once per
/// attempt and must have no side effects.
///
/// The replace repeats the filter, so it skips a document that no longer matches, even if the other writer left the
/// version unchanged.
///
/// The replace is a retryable write, because a lost reply is neither a success nor a conflict. Each attempt uses one
/// id, starting at `operation`.
pub async fn update<E: DataEnvironment>(
    env: &E,
    collection: &'static str,
    filter: Filter,
    policy: &RetryPolicy,
    operation: u32,
    change: impl AsyncFn(Value) -> Value,
) -> Result<Value, OptimisticError> {
    let mut retries = 0;
    let mut number = operation;
    loop {
        let item = read(env, collection, &filter).await?;
        let condition = and([unchanged(&item), filter.clone()]);
        let version = item.int("version") + 1;
        let mut updated = change(item).await;
        updated.set("version", version);
        let replace = Op::Replace(condition, updated.clone(), false);
        let answer = loop {
            match env.documents().retryable(number, collection, replace.clone()).await.map(Response::updated) {
                Err(StoreError::Unknown) => {}
                answer => break answer?,
            }
        };
        if answer.matched > 0 {
            return Ok(updated);
        }
        // A replace that matched nothing has written nothing: the next is another.
        number += 1;
        if !again(env, policy, &mut retries).await {
            return Err(OptimisticError::GaveUp);
        }
    }
}
