//! The replica, which applies the primary's commits one at a time and takes over when the primary fails.

use overtake_recipes::client::stores::documents::Op;

use super::options::{Command, Concern};
use super::{Answered, Data, Documents, Inner, Write};
use overtake_base::names::OwnerId;

/// What one commit has written.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Entry {
    pub writes: Vec<Write>,
    pub answered: Option<Answered>,
    /// The transaction that it was.
    pub committed: Option<(OwnerId, u8)>,
}

/// The replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Replica {
    pub data: Data,
    /// The entries that it has not applied yet.
    pub log: Vec<Entry>,
    /// The number of entries written, if replies wait for replication.
    pub written: u32,
    /// Present once production code uses the store.
    pub secondary: Option<Secondary>,
}

/// What production code reads from a secondary. It lags behind the majority: a node acknowledges a write before it
/// applies it, and a larger replica set has members outside the majority.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Secondary {
    pub data: Data,
    /// Commits that a majority has and `data` lacks.
    pub backlog: Vec<Vec<Write>>,
    /// The backlog is applied only once somebody reads, so other scenarios have no extra steps.
    has_readers: bool,
}

/// The secondary applies its oldest commit. [`Inner`] cannot gain a variant, so this borrows one with an unused owner.
pub(super) const APPLY: Inner = Inner::AbortOrphan(OwnerId::MAX, 0);

impl Data {
    /// Makes the writes, and keeps what is told when they are sent again.
    pub(super) fn take(&mut self, entry: &Entry) {
        entry.writes.iter().for_each(|write| self.apply(write));
        self.answered.extend(entry.answered.clone());
        self.committed.extend(entry.committed);
    }
}

impl Documents {
    fn concern(&self, command: &Command<'_>) -> Concern {
        command.options.concern.unwrap_or(if self.settings.majority { Concern::Majority } else { Concern::Local })
    }

    /// How many entries the replica must have before the command may return; `None` if there is nothing to wait for.
    pub(super) fn to_replicate(&self, command: &Command<'_>) -> Option<u32> {
        let waits = match self.concern(command) {
            Concern::Local => false,
            Concern::Majority => command.op == Op::Commit || (command.transaction.is_none() && command.is_write()),
            Concern::Linearizable => true,
        };
        self.replica.as_ref().filter(|replica| waits && !replica.log.is_empty()).map(|replica| replica.written)
    }

    /// The data that the command reads and how many commits that lacks, unless it reads the newest.
    pub(super) fn read_replica(&self, command: &Command<'_>) -> Option<(&Data, usize)> {
        let replica = self.replica.as_ref().filter(|_| command.transaction.is_none() && !command.is_write())?;
        match &replica.secondary {
            Some(secondary) if command.secondary && command.is_protocol => {
                Some((&secondary.data, secondary.backlog.len() + replica.log.len()))
            }
            _ if command.secondary || self.concern(command) == Concern::Majority => {
                Some((&replica.data, replica.log.len()))
            }
            _ => None,
        }
    }

    /// Starts to track log positions and the secondary for production code; models have fewer states without them.
    /// Returns whether this is the first read of the secondary, which must then get a chance to catch up.
    pub(super) fn track_secondary(&mut self, command: &Command<'_>) -> bool {
        let Some(replica) = self.replica.as_mut().filter(|_| command.is_protocol) else { return false };
        replica.written = replica.written.max(replica.log.len() as u32);
        let secondary =
            replica.secondary.get_or_insert_with(|| Secondary { data: replica.data.clone(), ..Secondary::default() });
        command.secondary && !std::mem::replace(&mut secondary.has_readers, true)
    }

    pub(super) fn can_apply(&self) -> bool {
        let secondary = self.replica.as_ref().and_then(|replica| replica.secondary.as_ref());
        secondary.is_some_and(|secondary| secondary.has_readers && !secondary.backlog.is_empty())
    }

    pub(super) fn apply_backlog(&mut self) {
        let secondary = self.replica.as_mut().and_then(|replica| replica.secondary.as_mut()).expect("a secondary");
        secondary.backlog.remove(0).iter().for_each(|write| secondary.data.apply(write));
    }

    /// The log position that the command observes: the election term in the high half, entries in the low half.
    pub(super) fn position(&self, command: &Command<'_>) -> Option<i64> {
        let written = self.replica.as_ref().filter(|_| command.is_protocol)?.written;
        let lag = self.read_replica(command).map_or(0, |(_, lag)| lag as u32);
        Some(((i64::from(self.life) + 1) << 32) | i64::from(written - lag))
    }

    /// A transaction begins under a number that was used before: the one before it is not asked for any more.
    pub(super) fn forget_commit(&mut self, of: (OwnerId, u8)) {
        self.read_only.retain(|other| *other != of);
        self.data.committed.retain(|other| *other != of);
        if let Some(replica) = &mut self.replica {
            replica.data.committed.retain(|other| *other != of);
            replica.log.iter_mut().for_each(|entry| entry.committed = entry.committed.filter(|other| *other != of));
        }
    }

    /// Whether the replica has that many entries.
    pub(super) fn replicated(&self, entries: u32) -> bool {
        self.replica.as_ref().is_none_or(|replica| replica.written - replica.log.len() as u32 >= entries)
    }

    /// The replica applies the oldest entry.
    pub(super) fn replicate(&mut self) {
        let replica = self.replica.as_mut().expect("a replica");
        let entry = replica.log.remove(0);
        replica.data.take(&entry);
        if let Some(secondary) = &mut replica.secondary {
            secondary.backlog.push(entry.writes);
        }
    }

    /// The server stops. Transactions are gone and calls end where they are. What a replica has not applied is rolled
    /// back: it is the server from now on. Numbers of documents are not drawn twice.
    pub(super) fn stop(&mut self) {
        self.open.clear();
        self.read_only.clear();
        self.life += 1;
        if let Some(replica) = &mut self.replica {
            for (name, collection) in &self.data.collections {
                replica.data.collections.entry(name).or_default().next = collection.next;
            }
            self.data = replica.data.clone();
            replica.log.clear();
            replica.written = 0;
            replica.secondary = None;
        }
    }
}
