//! The errors of blocking calls, which mirror Curator's exceptions.

use overtake_recipes::{LockError, ZkError};

/// Why a blocking call failed. It displays the message of Curator's exception. (Curator's "Lock count has gone
/// negative" cannot occur, because an entry is removed when its count reaches zero.)
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// `IllegalMonitorStateException`: the calling thread does not own the lock of that path.
    #[error("You do not own the lock: {0}")]
    NotOwner(String),
    /// `IllegalStateException`: `Not acquired`.
    #[error("Not acquired")]
    NotAcquired,
    /// `IOException`: the client was closed while it waited for the lock of that path.
    #[error("Lost connection while trying to acquire lock: {0}")]
    Lost(String),
    /// `InterruptedException`. The interrupt stays set.
    #[error("interrupted")]
    Interrupted,
    /// `KeeperException`.
    #[error(transparent)]
    Zk(#[from] ZkError),
}

impl From<LockError> for Error {
    fn from(error: LockError) -> Self {
        match error {
            LockError::SessionLost => Self::Zk(ZkError::SessionExpired),
            LockError::NotHeld => Self::NotAcquired,
            LockError::Zk(error) => Self::Zk(error),
        }
    }
}
