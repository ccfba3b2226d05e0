//! What the clients of the lock scenarios do. Where a client stands is told by marks: `wants` from the call to the grant, `holds` during
//! the section, `gave up` when it was told that it has not got the lock.

use std::time::Duration;

use futures_util::future::select;
use overtake_recipes::locks::{Lock, LockError};
use overtake_recipes::{Environment, SessionState, Watch, WatchedEvent, ZooKeeper};
use overtake_sim::program::Context;

/// The node under which the scenarios lock.
pub const LOCK: &str = "/lock";

/// How long a call with a time-out waits. In the untimed search a time-out may come at any moment.
pub const PATIENCE: Duration = Duration::from_secs(10);

/// Completes when the client is told that its session is over.
pub async fn session_lost(ctx: &Context) {
    let mut session = ctx.zookeeper().session_events();
    while session.next().await != WatchedEvent::Session(SessionState::Expired) {}
}

/// Works inside the critical section until the work is done or the client learns that its session is over.
pub async fn section(ctx: &Context) {
    select(std::pin::pin!(ctx.work("work")), std::pin::pin!(session_lost(ctx))).await;
}

/// A client whose session is over gives up: it was told, and that is all that a recipe can do.
pub fn or_give_up(result: Result<(), LockError>) -> Result<(), LockError> {
    match result {
        Err(LockError::SessionLost) => Ok(()),
        other => other,
    }
}

/// How a client asks for the lock.
#[derive(Clone, Copy, Debug)]
pub enum Call {
    /// Waits without end.
    Waits,
    /// Takes one look.
    Tries,
    /// Waits until a time-out.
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
