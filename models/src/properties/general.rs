//! Bundles of the properties that most scenarios need.

use super::{Property, at_most_one_live_holder, everybody_is_done, nobody_waits_forever, somebody_holds};

/// The standard properties of a lock: mutual exclusion and no deadlock, plus the goals that some client gets the lock
/// and that all can finish. Holders carry the mark `holds`; on ZooKeeper its value is the path of their node.
///
/// A polling client does not count as blocked. Add [`everybody_ends`](super::everybody_ends) to catch one that polls
/// forever.
///
/// ```
/// use overtake_models::{properties as property, scenario};
/// use overtake_recipes::{Lock, LockError, PredecessorLock};
/// use overtake_sim::program::Context;
///
/// async fn once(ctx: Context) -> Result<(), LockError> {
///     let lock = PredecessorLock::new(ctx.clone(), "/lock");
///     let acquired = lock.acquire().await?;
///     ctx.mark_with("holds", &acquired.path);
///     ctx.work("work").await;
///     ctx.unmark("holds");
///     lock.release(acquired).await
/// }
///
/// scenario("a lock").node("/lock").clients(2, once).properties(property::lock()).prove();
/// ```
pub fn lock() -> [Property; 4] {
    [at_most_one_live_holder(), nobody_waits_forever(), somebody_holds(), everybody_is_done()]
}

/// The standard properties of a program that updates data: no client blocks forever on a lock or a message, and all
/// finish. Add your own invariant for the data itself.
pub fn data() -> [Property; 2] {
    [nobody_waits_forever(), everybody_is_done()]
}
