//! A resource outside ZooKeeper that a lock protects.

use thiserror::Error;

/// A number that orders the holders of a lock. Each write carries it, so that the resource can reject older holders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Token {
    /// No token: every write is accepted.
    None,
    /// The lock node's sequence number. It restarts when the parent is recreated, so it is **not** a fencing token.
    Suffix(i32),
    /// The lock node's czxid ([`fencing_token`](crate::fencing_token)), which always increases.
    Czxid(i64),
    /// A separate counter, which each holder increments before it writes.
    Counter(i64),
}

/// The write was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Error)]
#[error("the resource has taken a write with a later token")]
pub struct Stale;

/// A resource that compares tokens: "the storage service … remembers that it has already processed a write with a
/// higher token number, and so it rejects the request" (Kleppmann 2016).
pub trait FencedResource {
    /// Writes as the holder of the lock node at `path`, with a token.
    ///
    /// # Errors
    /// [`Stale`] if the resource has accepted a later token of the same kind. Nothing is written.
    async fn write(&self, path: &str, token: Token) -> Result<(), Stale>;
}
