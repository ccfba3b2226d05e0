//! Passes the stores on from one world to another.

use super::Stores;

impl Stores {
    /// Keeps the data, indexes, scripts and settings, and drops whatever refers to a client or a connection.
    #[doc(hidden)]
    pub fn forget_clients(&mut self) {
        self.redis.iter_mut().for_each(super::Redis::forget_clients);
        self.dht.iter_mut().for_each(super::HashTable::forget_clients);
        self.documents.iter_mut().for_each(super::Documents::forget_clients);
    }

    /// Moves the clocks to `now`, and removes what may have expired by then.
    #[doc(hidden)]
    pub fn expire_until(&mut self, now: i64) {
        self.set_time(now);
        for deadline in self.deadlines().iter().filter(|deadline| deadline.earliest <= now) {
            self.expire(&deadline.what);
        }
    }

    /// Undoes [`start_clocks`](Self::start_clocks), and goes back to `start`. Keys keep their remaining TTLs.
    #[doc(hidden)]
    pub fn stop_clocks(&mut self, start: i64) {
        self.redis.iter_mut().for_each(|redis| redis.stop_clock(start));
        self.dht.iter_mut().for_each(super::HashTable::stop_clock);
        self.documents.iter_mut().for_each(super::Documents::stop_clock);
    }
}
