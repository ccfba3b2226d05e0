//! Writing under a lock: ways to reject the writes of a former holder.
//!
//! A holder that pauses for longer than its session timeout loses the lock, and does not know that when it resumes. The
//! write itself must therefore be checked: by the resource ([`FencedResource`]) or, for data in ZooKeeper, by the
//! transaction that writes it ([`guarded_create`]).

use crate::client::retry::{Unless, retry};
use crate::locks::{Acquired, LockError};
use crate::{CreateMode, Environment, FencedResource, Op, Stale, Token, ZkError, ZooKeeper};

/// The result of a write.
pub type Written = Result<(), Stale>;

/// Returns the lock node's czxid, which increases from holder to holder. The sequence number is not a fencing token,
/// because it restarts when the parent is recreated.
///
/// # Errors
/// [`LockError::SessionLost`] when the node is gone.
pub async fn fencing_token<E: Environment>(env: &E, lock: &Acquired) -> Result<i64, LockError> {
    let zk = env.zookeeper();
    let stat = retry(env, || zk.exists(&lock.path)).await?;
    stat.map(|stat| stat.czxid).ok_or(LockError::SessionLost)
}

/// Writes with the czxid of the lock node, which increases with every grant even if the parent is recreated.
pub async fn write_with_czxid<E: Environment>(
    env: &E,
    resource: &impl FencedResource,
    held: &Acquired,
) -> Result<Written, LockError> {
    let token = Token::Czxid(fencing_token(env, held).await?);
    Ok(resource.write(&held.path, token).await)
}

/// Increments a counter in ZooKeeper and writes with its new value. Only a holder with a live session can increment it.
pub async fn write_with_counter<E: Environment>(
    env: &E,
    resource: &impl FencedResource,
    held: &Acquired,
    counter: &str,
) -> Result<Written, LockError> {
    let zk = env.zookeeper();
    // Raised twice when a reply is lost: a token may be left out, but none is given twice.
    let raised = retry(env, || zk.set_data(counter, b"", None)).await?;
    Ok(resource.write(&held.path, Token::Counter(raised.version.into())).await)
}

/// Creates a node in one transaction with a check that the lock node exists, and returns `false` if it does not. Use
/// this for data in ZooKeeper. It works in any session, so a new session can detect that the old one's lock is gone.
pub async fn guarded_create<E: Environment>(
    env: &E,
    held: &Acquired,
    path: &str,
    data: &[u8],
    mode: CreateMode,
) -> Result<bool, ZkError> {
    let check = Op::Check { path: held.path.clone(), version: None };
    let create = Op::Create { path: path.into(), data: data.to_vec(), mode };
    Ok(env.zookeeper().multi(vec![check, create]).await.unless(ZkError::NoNode)?.is_some())
}
