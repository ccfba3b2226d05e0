//! Optimistic locking: read a document with its version, change it, replace it if the version is still the same; otherwise try again.
//!
//! All clients must use this scheme. A write that does not raise the version is overwritten by whoever has read the document before.

use thiserror::Error;

use crate::client::library::RetryPolicy;
use crate::client::stores::documents::{Filter, Op, Response, and, eq};
use crate::client::stores::{DocumentsClient, Value};
use crate::{DataEnvironment, StoreError};

/// Why an update did not come about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum OptimisticError {
    /// Nothing matches the filter.
    #[error("nothing matches")]
    NotFound,
    /// The attempts that the policy allows are used up.
    #[error("the attempts are used up")]
    GaveUp,
    /// The store's error.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Pauses before the next attempt; `false` when there is none.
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

/// Changes the first document that matches by `change`, which is called once an attempt and must have no side effects. Answers the
/// document as it was written.
///
/// The replace repeats the filter, so that what no longer matches is not replaced, even where the writer that changed it has left the
/// version alone.
///
/// The replace carries a number by which the store knows it again, so that it can be sent again when no answer came: a lost answer is
/// neither a success nor a conflict. Numbers from `operation` on are used, one an attempt.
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
