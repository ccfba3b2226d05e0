//! The writes of each client that it has not undone, in worlds that track them.
//!
//! A client that takes a lock and releases it leaves no footprint. One that overwrites a value with the same value
//! does, because that is how an update is lost. So does one that blindly replaces another client's write, even if it
//! then happens to arrive at the same value.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher};

use super::record::{Ignored, Life, Record};
use crate::names::{Id, OwnerId, VisitIds, slot_of, who};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Footprints {
    /// Set if writes are tracked.
    ignored: Option<Ignored>,
    /// Sorted.
    prints: Vec<Footprint>,
}

/// The writes of one client to one group of records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Footprint {
    group: String,
    /// Whether the records were [`Life::Lasting`].
    is_lasting: bool,
    /// The hashes of the records that it has written, minus those of the records that it has replaced.
    balance: u64,
    /// Whether one of its writes was accepted and changed nothing, or blindly replaced that of another client.
    has_rewritten: bool,
    client: OwnerId,
}

/// The groups of records that one step has written.
#[derive(Clone, Copy)]
pub(crate) struct Writes<'a> {
    /// The server has accepted a write to these, which may have changed nothing.
    pub accepted: &'a [String],
    /// The step replaces these whatever they hold.
    pub blind: &'a [String],
}

/// A world without footprints hashes as if it did not have this field.
impl Hash for Footprints {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.prints.iter().for_each(|print| print.hash(state));
    }
}

impl Footprints {
    pub fn tracking(ignored: Ignored) -> Self {
        Self { ignored: Some(ignored), prints: Vec::new() }
    }

    /// `None` unless writes are tracked.
    pub fn ignored(&self) -> Option<&Ignored> {
        self.ignored.as_ref()
    }

    /// Records a step of the client at `slot`.
    pub fn record(&mut self, slot: usize, before: &[Record], after: &[Record], writes: Writes<'_>) {
        let hasher = std::hash::BuildHasherDefault::<DefaultHasher>::default();
        let mut changes = BTreeMap::<_, u64>::new();
        for (records, sign) in [(before, u64::MAX), (after, 1)] {
            for record in records {
                let balance = changes.entry((&record.group, record.life == Life::Lasting)).or_default();
                *balance = balance.wrapping_add(hasher.hash_one((&record.name, &record.value)).wrapping_mul(sign));
            }
        }
        let client = who(slot, 0);
        // A client that releases a lock blindly has written there before.
        let loses_a_write = |group: &&String| {
            let mut writers = self.prints.iter().filter(|it| it.group == **group).map(|it| it.client).peekable();
            writers.peek().is_some() && writers.all(|writer| writer != client)
        };
        let lost: Vec<_> = writes.blind.iter().filter(loses_a_write).collect();
        for (&(group, is_lasting), &change) in &changes {
            if change == 0 && !writes.accepted.contains(group) {
                continue;
            }
            let is_it = |it: &Footprint| (it.client, &it.group, it.is_lasting) == (client, group, is_lasting);
            let at = self.prints.iter().position(is_it).unwrap_or_else(|| {
                let group = group.clone();
                self.prints.push(Footprint { group, is_lasting, balance: 0, has_rewritten: false, client });
                self.prints.len() - 1
            });
            let print = &mut self.prints[at];
            print.balance = print.balance.wrapping_add(change);
            print.has_rewritten |= change == 0 || lost.contains(&group);
        }
        self.prints.retain(|print| print.balance != 0 || print.has_rewritten);
        self.normalise();
    }

    /// The groups in which the client has left something, each with whether its records were lasting.
    pub fn of(&self, slot: usize) -> impl Iterator<Item = (&str, bool)> {
        let own = self.prints.iter().filter(move |print| slot_of(print.client) == slot);
        own.map(|print| (print.group.as_str(), print.is_lasting))
    }

    pub fn normalise(&mut self) {
        self.prints.sort_unstable();
    }
}

impl VisitIds for Footprints {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.prints.iter_mut().for_each(|print| visit(Id::Owner(&mut print.client)));
    }
}
