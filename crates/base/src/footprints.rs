//! The writes of each client that it has not undone, in worlds that track them.
//!
//! A client that takes a lock and releases it leaves no footprint. One that overwrites a value with the same value
//! does, because that is how an update is lost. So does one that blindly replaces another client's write, even if it
//! then happens to arrive at the same value, and one whose removal finds nothing where another client has written.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher};

use super::record::{Ignored, Life, Record, Shape};
use crate::names::{Id, OwnerId, VisitIds, slot_of, who};
use crate::sort::Sort;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Footprints {
    /// Set if writes are tracked.
    ignored: Option<Ignored>,
    /// Sorted.
    prints: Vec<Footprint>,
    /// The clients that have passed over data because it was locked. Sorted.
    skippers: Vec<OwnerId>,
}

/// The writes of one client to one group of records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Footprint {
    group: String,
    /// Whether the records were [`Life::Lasting`].
    is_lasting: bool,
    balances: Balances,
    /// Whether one of its writes was accepted and changed nothing, or has blindly replaced or missed another's.
    has_rewritten: bool,
    client: OwnerId,
}

/// For each [part](parts), the weights of the values written minus those of the values replaced. No balance is zero.
type Balances = BTreeMap<u64, u64>;

fn add(balances: &mut Balances, part: u64, change: u64) {
    let balance = balances.remove(&part).unwrap_or(0).wrapping_add(change);
    balances.extend((balance != 0).then_some((part, balance)));
}

fn hash(value: impl Hash) -> u64 {
    std::hash::BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

/// The hash of a value. It is linear in an integer, so that a decrement undoes an increment whatever came between.
fn weight(value: &Shape) -> u64 {
    let Shape::Text(text) = value else { return hash(value) };
    let linear = |number: i64| hash("an integer").wrapping_add((hash("a unit") | 1).wrapping_mul(number as u64));
    let digits = text.trim_matches('"');
    digits.parse().ok().filter(|number: &i64| number.to_string() == digits).map_or_else(|| hash(value), linear)
}

/// The hashed name and the weight of each part of a record that can be written alone: a field, or all the rest.
fn parts(record: &Record) -> Vec<(u64, u64)> {
    let name = |field: Option<&String>| hash((&record.name, field));
    let Shape::Set(elements) = &record.value else { return vec![(name(None), weight(&record.value))] };
    let (mut parts, mut rest) = (Vec::new(), Vec::new());
    for element in elements {
        match element {
            Shape::Field(field, value) => parts.push((name(Some(field)), weight(value))),
            other => rest.push(other),
        }
    }
    parts.push((name(None), hash(rest)));
    parts
}

/// The groups of records that one step has written, or has tried to.
#[derive(Clone, Debug)]
pub struct Writes<G = String> {
    /// The server has accepted a write to these, which may have changed nothing.
    pub accepted: Vec<G>,
    /// The step replaces what it changes in these, whatever that was.
    pub blind: Vec<G>,
    /// The step removes or replaces something in these if it is there.
    pub sought: Vec<G>,
}

impl<G> Default for Writes<G> {
    fn default() -> Self {
        Self { accepted: Vec::new(), blind: Vec::new(), sought: Vec::new() }
    }
}

impl Writes {
    pub fn extend<G>(&mut self, other: Writes<G>, name: impl Fn(G) -> String) {
        self.accepted.extend(other.accepted.into_iter().map(&name));
        self.blind.extend(other.blind.into_iter().map(&name));
        self.sought.extend(other.sought.into_iter().map(&name));
    }
}

/// A world without footprints hashes as if it did not have this field.
impl Hash for Footprints {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.prints.iter().for_each(|print| print.hash(state));
        self.skippers.iter().for_each(|client| client.hash(state));
    }
}

impl Footprints {
    pub fn tracking(ignored: Ignored) -> Self {
        Self { ignored: Some(ignored), ..Self::default() }
    }

    /// `None` unless writes are tracked.
    pub fn ignored(&self) -> Option<&Ignored> {
        self.ignored.as_ref()
    }

    /// Records a step of the client at `slot`.
    pub fn record(&mut self, slot: usize, before: &[Record], after: &[Record], writes: &Writes) {
        let mut changes = BTreeMap::<_, Balances>::new();
        for (records, sign) in [(before, u64::MAX), (after, 1)] {
            for record in records {
                let balances = changes.entry((&record.group, record.life == Life::Lasting)).or_default();
                parts(record).into_iter().for_each(|(part, value)| add(balances, part, value.wrapping_mul(sign)));
            }
        }
        let client = who(slot, 0);
        for group in &writes.sought {
            let has_changed = changes.iter().any(|((changed, _), change)| *changed == group && !change.is_empty());
            // Another client may have taken it away only for a while. It then undoes this removal.
            let is_rival = |it: &&Footprint| it.client != client && it.group == *group && !it.balances.is_empty();
            if let Some(rival) = self.prints.iter().find(is_rival).filter(|_| !has_changed) {
                let is_lasting = rival.is_lasting;
                self.print_mut(client, group, is_lasting).has_rewritten = true;
            }
        }
        for ((group, is_lasting), change) in changes {
            if change.is_empty() && !writes.accepted.contains(group) {
                continue;
            }
            let loses_a_write =
                writes.blind.contains(group) && change.keys().any(|part| self.is_of_others(client, *part));
            let print = self.print_mut(client, group, is_lasting);
            print.has_rewritten |= change.is_empty() || loses_a_write;
            change.into_iter().for_each(|(part, change)| add(&mut print.balances, part, change));
        }
        self.prints.retain(|print| !print.balances.is_empty() || print.has_rewritten);
        self.normalise();
    }

    /// Records that the client at `slot` has passed over data because it was locked.
    pub fn record_skip(&mut self, slot: usize) {
        if !self.has_skipped(slot) {
            self.skippers.push(who(slot, 0));
            self.normalise();
        }
    }

    pub fn has_skipped(&self, slot: usize) -> bool {
        self.skippers.iter().any(|client| slot_of(*client) == slot)
    }

    fn print_mut(&mut self, client: OwnerId, group: &str, is_lasting: bool) -> &mut Footprint {
        let is_it = |it: &Footprint| (it.client, &*it.group, it.is_lasting) == (client, group, is_lasting);
        let at = self.prints.iter().position(is_it).unwrap_or_else(|| {
            let (group, balances) = (group.into(), Balances::new());
            self.prints.push(Footprint { group, is_lasting, balances, has_rewritten: false, client });
            self.prints.len() - 1
        });
        &mut self.prints[at]
    }

    /// Whether only other clients have changed the part. A client that releases a lock has changed it before.
    fn is_of_others(&self, client: OwnerId, part: u64) -> bool {
        let mut writers = self.prints.iter().filter(|print| print.balances.contains_key(&part)).peekable();
        writers.peek().is_some() && writers.all(|print| print.client != client)
    }

    /// The groups in which the client has left something, each with whether its records were lasting.
    pub fn of(&self, slot: usize) -> impl Iterator<Item = (&str, bool)> {
        let own = self.prints.iter().filter(move |print| slot_of(print.client) == slot);
        own.map(|print| (print.group.as_str(), print.is_lasting))
    }

    pub fn normalise(&mut self) {
        self.prints.order();
        self.skippers.order();
    }
}

impl VisitIds for Footprints {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.prints.iter_mut().for_each(|print| visit(Id::Owner(&mut print.client)));
        self.skippers.iter_mut().for_each(|client| visit(Id::Owner(client)));
    }
}
