//! The behaviour in which hash tables differ.

use overtake_recipes::client::stores::dht::Expiration;

/// The switches of a table. They do not change while it runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Rules {
    /// UPDATE without an expiration keeps the item's own; memcached's `cas` replaces it in any case.
    pub update_keeps: bool,
    /// A number does not fall below 0.
    pub floor: bool,
    /// Longest key, in bytes.
    pub longest_key: usize,
    /// Clients change the ring when a node is lost or returns.
    pub rehashes: bool,
    /// How versions are assigned.
    pub versions: Versions,
    /// Calls are counted by client.
    pub counts: bool,
}

/// How a stored item's version is assigned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Versions {
    /// One counter for each life of a node (memcached, M33, M44).
    OfNode,
    /// A counter per node that wraps to 1 after this number of values, and resets on a restart.
    Below(u64),
}

impl Rules {
    pub(super) const SEED: Self = Self {
        update_keeps: true,
        floor: false,
        longest_key: 250,
        rehashes: false,
        versions: Versions::OfNode,
        counts: false,
    };

    pub(super) const MEMCACHED: Self = Self { update_keeps: false, floor: true, ..Self::SEED };
}

/// Seconds in thirty days.
const THIRTY_DAYS: i64 = 30 * 24 * 3600;

/// The expiration that memcached makes of an `exptime` at the moment `now` in seconds: up to thirty days it is a
/// span, above that it is a moment, so that "31 days" are over since 1970.
pub fn exptime(exptime: i64, now: i64) -> Expiration {
    let span = if exptime > THIRTY_DAYS { exptime - now } else { exptime };
    match exptime {
        0 => Expiration::Never,
        _ if span <= 0 => Expiration::AtOnce,
        _ => Expiration::After(std::time::Duration::from_secs(span.unsigned_abs())),
    }
}
