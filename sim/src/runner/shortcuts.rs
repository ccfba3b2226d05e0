//! Cheaper ways to run production code, which remove accidental histories.
//!
//! A check takes a shortcut until verification shows that the client can tell, and then restarts without it. A hunt
//! verifies only its findings, so it takes none.

use std::sync::atomic::{AtomicU8, Ordering};

/// One way in which a run may differ from an exact one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Shortcut {
    /// A request for a server's statistics is answered in its connection, with fixed counters.
    Statistics,
    /// A JVM seeds its generators from random bytes, and not from the wall clock.
    JvmSeed,
    /// CPython exits after its threads and `atexit` functions, without running finalisers.
    Finalisers,
    /// A process is a copy of a [`Template`](super::Template), and gets its seed and wall clock after its imports.
    Imports,
}

/// A set of [`Shortcut`]s.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Shortcuts(u8);

impl Shortcuts {
    /// Exact runs.
    pub const NONE: Self = Self(0);
    /// Those under which the trace of a check replays.
    pub const OF_TRACES: Self = Self::NONE.with(Shortcut::JvmSeed).with(Shortcut::Imports);
    /// Those of a check in which `INFO` is a step.
    pub const WITH_TRUE_STATISTICS: Self = Self::OF_TRACES.with(Shortcut::Finalisers);
    /// Those of a check.
    pub const ALL: Self = Self::WITH_TRUE_STATISTICS.with(Shortcut::Statistics);

    pub(crate) const fn with(self, shortcut: Shortcut) -> Self {
        Self(self.0 | 1 << shortcut as u8)
    }

    pub(crate) fn without(self, others: Self) -> Self {
        Self(self.0 & !others.0)
    }

    /// The set without any but this one.
    pub fn only(self, shortcut: Shortcut) -> Self {
        Self(self.0 & Self::NONE.with(shortcut).0)
    }

    /// Whether the set has this one.
    pub fn contains(self, shortcut: Shortcut) -> bool {
        self.with(shortcut) == self
    }
}

/// A set that grows while clients run.
#[derive(Debug, Default)]
pub(crate) struct SharedShortcuts(AtomicU8);

impl SharedShortcuts {
    pub fn get(&self) -> Shortcuts {
        Shortcuts(self.0.load(Ordering::Relaxed))
    }

    pub fn extend(&self, more: Shortcuts) {
        self.0.fetch_or(more.0, Ordering::Relaxed);
    }

    pub fn insert(&self, shortcut: Shortcut) {
        self.extend(Shortcuts::NONE.with(shortcut));
    }
}
