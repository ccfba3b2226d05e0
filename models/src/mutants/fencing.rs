//! Writes that fail to keep a former holder out.

use overtake_recipes::client::names::suffix;
use overtake_recipes::client::retry::{PAUSE, is_loss};
use overtake_recipes::locks::fencing::Written;
use overtake_recipes::{
    Acquired, CreateMode, Environment, FencedResource, LockError, Token, ZkError, ZooKeeper, fencing_token,
};

/// Sends no token to the resource, as if holding the lock were enough. *Fix:* send the czxid.
pub async fn write_without_token(resource: &impl FencedResource, held: &Acquired) -> Written {
    resource.write(&held.path, Token::None).await
}

/// Checks that the lock node still exists and then writes, so a pause can fall in between. *Fix:* send the czxid.
pub async fn write_after_a_look<E: Environment>(
    env: &E,
    resource: &impl FencedResource,
    held: &Acquired,
) -> Result<Written, LockError> {
    fencing_token(env, held).await?;
    Ok(resource.write(&held.path, Token::None).await)
}

/// Sends the lock node's sequence number. That restarts when the parent is recreated, so a later holder can have a
/// lower one. *Fix:* send the czxid.
pub async fn write_with_suffix(resource: &impl FencedResource, held: &Acquired) -> Written {
    let number =
        suffix(&held.path).and_then(|number| i32::try_from(number).ok()).expect("a lock node ends in its number");
    resource.write(&held.path, Token::Suffix(number)).await
}

/// Checks that the lock node still exists, and then creates another node in a second call. *Fix:* use one transaction
/// with a check.
pub async fn create_after_a_look<E: Environment>(
    env: &E,
    held: &Acquired,
    path: &str,
    data: &[u8],
    mode: CreateMode,
) -> Result<bool, ZkError> {
    let zk = env.zookeeper();
    if zk.exists(&held.path).await?.is_none() {
        return Ok(false);
    }
    // The caller's write is wanted even if the connection, or the session, ends in between.
    loop {
        match zk.create(path, data, mode).await {
            Err(error) if is_loss(error) => env.sleep(PAUSE).await,
            Err(ZkError::SessionExpired) => zk.connect().await?,
            created => return created.map(|_| true),
        }
    }
}
