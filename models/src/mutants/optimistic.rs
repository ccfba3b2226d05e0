//! The optimistic locking helper from Marco Schumacher's talk "Race conditions in distributed systems", as on the slide
//! and with one more mistake.

use overtake_recipes::client::library::RetryPolicy;
use overtake_recipes::client::stores::documents::{Filter, eq};
use overtake_recipes::client::stores::{DocumentsClient as _, Value};
use overtake_recipes::data::optimistic::{OptimisticError, again, read, unchanged};
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::program::Context;

/// A bug in a helper for optimistic locking.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// The version is incremented, but the replace filters only by id.
    VersionNotCompared,
    /// The replace filters by version, but does not increment it.
    VersionNotRaised,
    /// A replace that matches nothing counts as done.
    ConflictIgnored,
    /// A lost reply is treated as a conflict, although the replace may have been applied.
    LostAnswerIsConflict,
}

/// The talk's `optimisticLock`. The replace filters by id and version, but does not repeat the original filter, and a
/// lost reply is an ordinary error. It loses no update as long as all clients use it.
pub async fn update(
    ctx: &Context,
    collection: &'static str,
    filter: Filter,
    policy: &RetryPolicy,
    mistake: Option<Mistake>,
    change: impl AsyncFn(Value) -> Value,
) -> Result<(), OptimisticError> {
    let is = |one| mistake == Some(one);
    let mut retries = 0;
    loop {
        let item = match read(ctx, collection, &filter).await {
            Err(OptimisticError::Store(StoreError::Unknown)) if is(Mistake::LostAnswerIsConflict) => continue,
            item => item?,
        };
        let condition = match is(Mistake::VersionNotCompared) {
            true => eq("_id", item.at("_id").cloned().unwrap_or_default()),
            false => unchanged(&item),
        };
        let version = item.int("version") + i64::from(!is(Mistake::VersionNotRaised));
        let mut updated = change(item).await;
        updated.set("version", version);
        match ctx.documents().replace_one(collection, condition, updated).await {
            Ok(result) if result.modified > 0 || is(Mistake::ConflictIgnored) => return Ok(()),
            Err(StoreError::Unknown) if is(Mistake::LostAnswerIsConflict) => {}
            result => drop(result?),
        }
        if !again(ctx, policy, &mut retries).await {
            return Err(OptimisticError::GaveUp);
        }
    }
}
