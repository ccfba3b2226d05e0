//! Retrying requests after a connection loss.

use std::future::Future;
use std::time::Duration;

use crate::{Environment, ZkError};

/// The delay before a retry.
pub const PAUSE: Duration = Duration::from_millis(100);

/// Whether the request's outcome is unknown while the session may still be alive.
pub fn is_loss(error: ZkError) -> bool {
    matches!(error, ZkError::ConnectionLoss | ZkError::SessionMoved)
}

/// A result in which one error may be acceptable.
pub trait Unless<T> {
    /// Maps this error to `None`, for a call whose effect is already in place or whose target is missing.
    fn unless(self, reason: ZkError) -> Result<Option<T>, ZkError>;
}

impl<T> Unless<T> for Result<T, ZkError> {
    fn unless(self, reason: ZkError) -> Result<Option<T>, ZkError> {
        match self {
            Err(error) if error == reason => Ok(None),
            answer => answer.map(Some),
        }
    }
}

/// Retries a request until it gets a reply. The request must be idempotent.
pub async fn retry<E: Environment, T, F: Future<Output = Result<T, ZkError>>>(
    env: &E,
    mut request: impl FnMut() -> F,
) -> Result<T, ZkError> {
    loop {
        match request().await {
            Err(error) if is_loss(error) => env.sleep(PAUSE).await,
            answer => return answer,
        }
    }
}
