//! Lets the crate's tests turn the reductions off, or break one of them. Any other build has only the real ones.

/// A way to take steps other than the real one. All but the first are mutants, which the tests must catch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variant {
    /// Every request is opaque and may have written every table, and every restore starts from the dump.
    Unreduced,
    /// A write commutes with the commits to the tables that it reads.
    ForgetsRowsSeen,
    /// Writes commute although they draw from one sequence.
    ForgetsSequenceValues,
    /// An opaque write commutes.
    CommutesOpaqueSteps,
    /// A wait commutes with the writes to its tables.
    CommutesWaits,
    /// Writes to a deferrable index are treated like any others.
    CommutesDeferredChecks,
    /// The steps that take transaction ids commute.
    CommutesTransactionIds,
    /// A read is not logged even if it takes a table lock.
    OmitsLockingReads,
    /// A memoised read does not depend on the committed rows.
    MemoForgetsRows,
    /// A memoised read does not depend on its session's writes.
    MemoForgetsOwnWrites,
    /// A read is memoised although it is opaque.
    MemoisesOpaqueReads,
    /// A restore skips a table that a client has written.
    KeepsWrittenTables,
    /// The version of a table stays cached when a client writes it.
    KeepsVersions,
    /// A restore continues the server's log although that starts from another dump.
    ContinuesOtherDump,
}

#[cfg(test)]
thread_local! {
    pub static CURRENT: std::cell::Cell<Option<Variant>> = const { std::cell::Cell::new(None) };
}

impl Variant {
    #[cfg(test)]
    pub fn is_active(self) -> bool {
        CURRENT.get() == Some(self)
    }

    #[cfg(not(test))]
    pub fn is_active(self) -> bool {
        false
    }
}
