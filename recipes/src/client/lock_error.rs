//! The error type of lock operations and of the client helpers that they use.

use thiserror::Error;

use crate::ZkError;

/// Why a lock operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Error)]
pub enum LockError {
    /// The session has ended and its node is gone, so the lock is neither held nor requested. Open a new session.
    #[error("the session is over")]
    SessionLost,
    /// The caller released a lock that it does not hold (Curator: IllegalMonitorStateException).
    #[error("you do not own the lock")]
    NotHeld,
    /// Any other error that the recipe cannot recover from.
    #[error("{0}")]
    Zk(ZkError),
}

impl From<ZkError> for LockError {
    fn from(error: ZkError) -> Self {
        match error {
            ZkError::SessionExpired => Self::SessionLost,
            error => Self::Zk(error),
        }
    }
}
