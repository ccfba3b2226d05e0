//! The turns that are running now, so that a thread waits for the result of another instead of repeating its work.

use std::sync::{Condvar, Mutex, PoisonError};
use std::time::Duration;

/// The other thread's client may never finish its turn.
const MAX_WAIT: Duration = Duration::from_secs(2);

pub struct Running<K> {
    keys: Mutex<Vec<K>>,
    released: Condvar,
}

/// Releases its key when it is dropped.
pub struct Claim<'a, K: PartialEq> {
    running: &'a Running<K>,
    key: K,
}

impl<K> Default for Running<K> {
    fn default() -> Self {
        Self { keys: Mutex::default(), released: Condvar::new() }
    }
}

impl<K: Clone + PartialEq> Running<K> {
    /// Waits until no other thread has the key, or for [`MAX_WAIT`].
    pub fn claim(&self, key: K) -> Claim<'_, K> {
        let keys = self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = self.released.wait_timeout_while(keys, MAX_WAIT, |keys| keys.contains(&key));
        waited.unwrap_or_else(PoisonError::into_inner).0.push(key.clone());
        Claim { running: self, key }
    }
}

impl<K: PartialEq> Drop for Claim<'_, K> {
    fn drop(&mut self) {
        let mut keys = self.running.keys.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(at) = keys.iter().position(|key| *key == self.key) {
            keys.swap_remove(at);
        }
        self.running.released.notify_all();
    }
}
