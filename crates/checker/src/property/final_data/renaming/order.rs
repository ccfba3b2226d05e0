//! Finds the records for which the order of new ids may matter.
//!
//! A cursor, a high-water mark or a fencing token singles out the newest ids of a sequence. A bijection that reverses
//! two ids hides its lost update, and the data does not tell it from a slot that any client may claim with its id.

use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::world::Sequence;

use super::super::compare::Contents;
use super::super::pattern::{Pattern, Tolerance};
use super::{Graph, Renaming, Source, Variable};

/// Ids by their distance from the start of their sequence.
type Positions = BTreeMap<u128, String>;

#[derive(Default)]
struct Sides {
    serial: Positions,
    actual: Positions,
}

impl Sides {
    fn add(&mut self, sequence: Sequence, variable: &Variable, renaming: &Renaming) {
        self.serial.extend(position(sequence, &variable.value));
        self.actual.extend(renaming.get(variable).and_then(|value| position(sequence, value)));
    }
}

/// The ids from sequences in a pattern.
fn ids(pattern: &Pattern) -> impl Iterator<Item = (Sequence, &Variable)> {
    pattern.variables().into_iter().filter_map(|variable| match variable.source {
        Source::Sequence(sequence) => Some((sequence, variable)),
        _ => None,
    })
}

/// The ids in one field of a group's records.
#[derive(Default)]
struct Column {
    ids: Sides,
    records: usize,
    /// One of the records has a fixed name, or several clients have written to the group.
    is_shared: bool,
    has_initial_record: bool,
}

impl Column {
    /// Several new records are taken for each client's own.
    fn may_be_mark(&self) -> bool {
        self.has_initial_record || self.records == 1 && self.is_shared
    }
}

/// The fields that may be marks, and have ids of another rank than in the serial order, or ids that were drawn earlier.
///
/// The renaming binds all ids, except for keys that nothing refers to.
pub(in super::super) fn reordered(actual: &Contents, serial: &Contents, renaming: &Renaming) -> BTreeSet<String> {
    let mut columns = BTreeMap::<_, Column>::new();
    for entry in serial.entries() {
        for (field, value) in fields(entry.group, entry.value) {
            for source in ids(value).map(|(source, _)| source).collect::<BTreeSet<_>>() {
                let column = columns.entry((field.clone(), source)).or_default();
                ids(value).filter(|id| id.0 == source).for_each(|(_, id)| column.ids.add(source, id, renaming));
                column.records += 1;
                column.is_shared |= entry.has_fixed_name || actual.contended.contains(entry.group);
                column.has_initial_record |= entry.is_initial;
            }
        }
    }
    columns.retain(|_, column| column.may_be_mark());
    if columns.is_empty() {
        return BTreeSet::new();
    }
    let all = all_ids(actual, serial, renaming);
    let is_in_order = |source: &Sequence, own: &Sides| {
        let by_rank = all[source].serial.keys().zip(all[source].actual.keys());
        let by_rank = by_rank.filter(|(id, _)| own.serial.contains_key(id));
        // A rollback makes later ids larger. A smaller one is left if an older id has overwritten the newest.
        by_rank.filter(|(serial, actual)| actual >= serial).map(|(_, actual)| actual).eq(own.actual.keys())
    };
    columns.into_iter().filter(|((_, source), it)| !is_in_order(source, &it.ids)).map(|((field, _), _)| field).collect()
}

/// The groups with new ids, if the serial order fits only with a renaming that does not keep the order of those.
pub(in super::super) fn reversed(
    (actual, serial): (&Contents, &Contents),
    graph: &Graph,
    renaming: &Renaming,
    fits: &dyn Fn(&Renaming) -> bool,
) -> BTreeSet<String> {
    let mut by_rank = Vec::new();
    for (sequence, sides) in all_ids(actual, serial, renaming) {
        // The numbers differ if a record with an id has expired, and ranks then mean nothing.
        if sides.serial.len() == sides.actual.len() {
            let variable = |value| Variable { source: Source::Sequence(sequence), value };
            by_rank.extend(sides.serial.into_values().map(variable).zip(sides.actual.into_values()));
        }
    }
    let by_rank: Vec<_> = by_rank.iter().map(|(variable, value)| (variable, value.as_str())).collect();
    if by_rank.is_empty() || graph.search_with(&by_rank, fits).is_some() {
        return BTreeSet::new();
    }
    serial.named().filter(|(_, pattern)| ids(pattern).next().is_some()).map(|(group, _)| group.into()).collect()
}

/// The fields of a value, named as `group.field`. Any other value is its own only field.
fn fields<'a>(group: &str, value: &'a Pattern) -> Vec<(String, &'a Pattern)> {
    let named = |part: &'a Pattern| {
        let Pattern::Field(parts) = part else { return None };
        let mut name = format!("{group}.");
        parts[0].visit(&mut |word| name.extend(word.word()));
        Some((name, &parts[1]))
    };
    let fields = if let Pattern::Set(parts) = value { parts.iter().map(named).collect() } else { None };
    fields.unwrap_or_else(|| vec![(group.into(), value)])
}

fn all_ids(actual: &Contents, serial: &Contents, renaming: &Renaming) -> BTreeMap<Sequence, Sides> {
    let (mut all, mut seen) = (BTreeMap::<_, Sides>::new(), BTreeSet::new());
    for (source, id) in serial.named().flat_map(|(_, pattern)| ids(pattern)) {
        all.entry(source).or_default().add(source, id, renaming);
    }
    // The value of an unbound key is that of any row of its table.
    for (name, (group, _)) in serial.names().zip(serial.named()) {
        let [(source, id)] = ids(name).collect::<Vec<_>>()[..] else { continue };
        if renaming.get(id).is_some() || !seen.insert((group, source)) {
            continue;
        }
        for key in actual.names().filter(|other| name.matches(other, Tolerance { slack: 0, renaming })) {
            let parts = name.parts().into_iter().flatten().zip(key.parts().into_iter().flatten());
            let values = parts.filter_map(|(own, other)| own.read(other)).flatten().filter(|it| it.0 == id);
            all.entry(source).or_default().actual.extend(values.filter_map(|(_, value)| position(source, &value)));
        }
    }
    all
}

fn position(source: Sequence, value: &str) -> Option<(u128, String)> {
    Some((value.parse::<i128>().ok()?.abs_diff(source.last), value.into()))
}
