//! Client programs shared by the lock scenarios and their mutants. The public path is `locks::programs`.

use std::time::Duration;

use futures_util::future::select;
use overtake_recipes::locks::{Lock, LockError};
use overtake_recipes::{Environment, SessionState, Watch, WatchedEvent, ZooKeeper};
use overtake_sim::program::Context;

/// The parent node of the lock.
pub const LOCK: &str = "/lock";

/// The timeout of a timed call. In an untimed search it may fire at any point.
pub const PATIENCE: Duration = Duration::from_secs(10);

/// Completes when the client learns that its session has expired.
pub async fn session_lost(ctx: &Context) {
    let mut session = ctx.zookeeper().session_events();
    while session.next().await != WatchedEvent::Session(SessionState::Expired) {}
}

/// Works inside the critical section until the work is done or the client learns that its session has expired.
pub async fn section(ctx: &Context) {
    select(std::pin::pin!(ctx.work("work")), std::pin::pin!(session_lost(ctx))).await;
}

/// Treats a lost session as success, because a recipe can only report it.
pub fn or_give_up(result: Result<(), LockError>) -> Result<(), LockError> {
    match result {
        Err(LockError::SessionLost) => Ok(()),
        other => other,
    }
}

/// How a client asks for the lock.
#[derive(Clone, Copy, Debug)]
pub enum Call {
    /// Waits indefinitely.
    Waits,
    /// Tries once without waiting.
    Tries,
    /// Waits with a timeout.
    WaitsForATime,
    /// Waits, and may be interrupted at any await.
    MayBeInterrupted,
}

/// Acquires the lock, works, releases it.
pub async fn take<L: Lock<Context>>(ctx: &Context, lock: &L, call: Call) -> Result<(), LockError> {
    ctx.mark("wants");
    let granted = match call {
        Call::Waits => lock.acquire().await.map(Some),
        Call::Tries => lock.try_acquire().await,
        Call::WaitsForATime => lock.acquire_timeout(PATIENCE).await,
        Call::MayBeInterrupted => ctx.cancellable(lock.acquire()).await.transpose(),
    };
    ctx.unmark("wants");
    let over = async {
        let Some(granted) = granted? else {
            ctx.mark("gave up");
            return Ok(());
        };
        ctx.mark_with("holds", &granted.path);
        section(ctx).await;
        ctx.unmark("holds");
        lock.release(granted).await
    };
    or_give_up(over.await)
}

/// Takes the lock once.
pub async fn once<L: Lock<Context>>(ctx: Context) -> Result<(), LockError> {
    take(&ctx, &L::new(ctx.clone(), LOCK), Call::Waits).await
}
