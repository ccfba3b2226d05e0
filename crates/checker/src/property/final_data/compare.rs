//! Compares the final data of a run with that of a serial order.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::world::identified::mask_ids;
use overtake_sim::world::{ANY_ID, Ignored, Life, Record, ServerData};
use rustc_hash::FxHashMap;

use super::matching::unpaired;
use super::pattern::{Pattern, Tolerance};
use super::renaming::Source;
use super::renaming::server_ids::{self, Evidence};
use super::results::{self, Returned};
use super::twins::{Blur, blur_all};
use crate::plan::bounds::final_data::MIN_SLACK;
use crate::property::leniency::Leniency;

/// A timestamp may have been rounded to seconds.
pub(super) const ROUNDING: u64 = 1_000;

/// The kind of data that matches within a slack.
const TIMESTAMPS: &str = "timestamps";
const IDS: &str = "generated ids";
/// Stands for the results where records are named.
const RESULTS: &str = "a result";

/// The faults that have removed data in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Losses {
    pub early_expiry: bool,
    pub eviction: bool,
    /// A fault or a failure may have kept a client from deleting an expiring key, such as its lock.
    pub cleanup: bool,
    pub has_fault: bool,
    /// The run may lack an expiring key that the serial order has, as a cache may lack any entry.
    pub absence: bool,
}

/// Data and results that are ready for comparisons.
///
/// Large initial data is left out as far as it is untouched. Two contents are [widened](Self::widen) to the same part
/// of it before they are compared, so the rest is the same in both.
#[derive(Clone, Debug, Default)]
pub(super) struct Contents {
    records: Vec<Record>,
    /// The name and the value of each record.
    patterns: Vec<Pattern>,
    /// The initial records in whose place `records` stand.
    replaced: Vec<Record>,
    pub now: u64,
    pub results: Vec<Returned>,
    /// The groups that several clients of a run have written to, if a real server generates ids.
    pub contended: BTreeSet<String>,
}

#[derive(Clone, Copy)]
enum Excuse {
    Certain,
    Guess(Leniency),
}

/// A record of some [`Contents`].
pub(super) struct Entry<'a> {
    pub group: &'a str,
    pub value: &'a Pattern,
    /// Its name has no generated id.
    pub has_fixed_name: bool,
    /// The initial data has a record with its name.
    pub is_initial: bool,
}

/// How two [`Contents`] differ.
#[derive(Default)]
pub(super) struct Comparison {
    /// For each name, the values that only the run has, and those that only the serial order has.
    pub differences: BTreeMap<String, [Vec<String>; 2]>,
    /// The kinds of data that were not compared exactly, each with a name or a group.
    pub left_out: BTreeSet<(&'static str, String)>,
    /// A client of the run has results that none of the serial order has.
    pub has_other_results: bool,
    pub guesses: Guesses,
}

/// The leniencies that a comparison has needed, each with the groups or fields that it concerns.
#[derive(Clone, Default)]
pub(super) struct Guesses(BTreeMap<Leniency, BTreeSet<String>>);

impl Guesses {
    pub fn add(&mut self, leniency: Leniency, names: impl IntoIterator<Item = String>) {
        names.into_iter().for_each(|name| _ = self.0.entry(leniency).or_default().insert(name));
    }

    pub fn of(&self, leniency: Leniency) -> Option<&BTreeSet<String>> {
        self.0.get(&leniency)
    }

    pub fn has_any(&self, leniencies: &[Leniency]) -> bool {
        leniencies.iter().any(|leniency| self.0.contains_key(leniency))
    }
}

impl Comparison {
    pub fn is_match(&self) -> bool {
        self.distance() == (false, 0)
    }

    /// The records with a timestamp that was given a slack.
    pub fn timestamps(&self) -> BTreeSet<String> {
        self.left_out.iter().filter(|(kind, _)| *kind == TIMESTAMPS).map(|(_, group)| group.clone()).collect()
    }

    pub fn distance(&self) -> (bool, usize) {
        (self.has_other_results, self.differences.len())
    }
}

impl Contents {
    pub fn new(data: &ServerData, initial: &ServerData, ignored: &Ignored) -> Self {
        let [mut records, mut replaced] = data.records_beside(initial, &ignored.clone().identifying());
        records.iter_mut().chain(&mut replaced).for_each(|record| record.group = mask_ids(&record.group));
        Self {
            patterns: records.iter().map(pattern).collect(),
            records,
            replaced,
            now: data.now(),
            results: Vec::new(),
            contended: BTreeSet::new(),
        }
    }

    /// All of the data, even if it is large or ignored.
    pub fn whole(data: &ServerData) -> Self {
        let records = data.records(&Ignored::default().identifying());
        Self { patterns: records.iter().map(pattern).collect(), records, ..Self::default() }
    }

    /// Only these effects, of a run that ends at this time.
    pub fn of_effects(now: u64, effects: Vec<Returned>) -> Self {
        Self { now, results: effects, ..Self::default() }
    }

    /// Adds the initial records that are untouched here, and that the other has replaced.
    pub fn widen(&mut self, other: &Self) {
        for initial in self.left_out_of(other) {
            // The initial data is that of time 0.
            let life = match initial.life {
                Life::Expiring(left) => Life::Expiring(left - self.now as i64),
                life => life,
            };
            self.patterns.push(pattern(initial));
            self.records.push(Record { life, ..initial.clone() });
            self.replaced.push(initial.clone());
        }
    }

    pub fn widened(&self, other: &Self) -> Cow<'_, Self> {
        let mut widened = Cow::Borrowed(self);
        if !self.left_out_of(other).is_empty() {
            widened.to_mut().widen(other);
        }
        widened
    }

    fn left_out_of<'a>(&self, other: &'a Self) -> Vec<&'a Record> {
        if self.replaced == other.replaced {
            return Vec::new();
        }
        let mut own = FxHashMap::<_, isize>::default();
        self.replaced.iter().for_each(|record| *own.entry(record).or_default() += 1);
        let mut left_out = Vec::new();
        for record in &other.replaced {
            let count = own.entry(record).or_default();
            *count -= 1;
            left_out.extend((*count < 0).then_some(record));
        }
        left_out
    }

    /// Stops comparing the words in which the twin differs.
    pub fn blur(&mut self, twin: &Self, blur: Blur<'_>) {
        self.widen(twin);
        let twin = twin.widened(self);
        blur_all(&mut self.patterns, &twin.patterns, blur);
        self.results.iter_mut().zip(&twin.results).for_each(|(own, twin)| _ = own.pattern.blur(&twin.pattern, blur));
    }

    /// Stops comparing the words in which a twin differs that has started later. Returns the records in which that
    /// hides a whole string, which unlike random bytes is not just a time.
    pub fn blur_times(&mut self, twin: &Self) -> Vec<String> {
        self.widen(twin);
        let before: Vec<_> = self.named().map(|(_, pattern)| pattern.blanks()).collect();
        self.blur(twin, Blur::Time);
        let hidden = self.named().zip(before).filter(|((_, pattern), before)| pattern.blanks() > *before);
        hidden.map(|((group, _), _)| group.into()).collect()
    }

    /// Frees the ids that the server has generated. The sequences were advanced in the twin.
    pub fn find_ids(&mut self, twin: Option<&Self>, evidence: &Evidence<'_>) {
        twin.into_iter().for_each(|twin| self.blur(twin, Blur::Ids(evidence)));
        self.patterns_mut().for_each(|pattern| server_ids::find_uuids(pattern, evidence));
    }

    /// The words and the whole strings that are compared exactly.
    pub fn fixed_texts(&self) -> impl Iterator<Item = String> {
        let mut texts = Vec::new();
        for (_, pattern) in self.named() {
            pattern.visit(&mut |part| texts.extend(part.word().map(String::from).or_else(|| part.string())));
        }
        texts.into_iter()
    }

    /// The records whose wildcards may hide more than a random token or a time.
    pub fn opaque(&self) -> BTreeSet<String> {
        let is_opaque = |pattern: &Pattern| matches!(pattern, Pattern::List(parts) if parts[1].is_opaque());
        let records = self.records.iter().zip(&self.patterns).filter(|(_, pattern)| is_opaque(pattern));
        let results = self.results.iter().filter(|result| result.pattern.is_opaque());
        records.map(|(record, _)| record.group.clone()).chain(results.map(|_| RESULTS.into())).collect()
    }

    /// Each pattern, with the group of its record.
    pub fn named(&self) -> impl Iterator<Item = (&str, &Pattern)> {
        let records = self.records.iter().map(|record| record.group.as_str()).zip(&self.patterns);
        records.chain(self.results.iter().map(|result| (RESULTS, &result.pattern)))
    }

    /// The groups that have a variable from this source.
    pub fn groups_with(&self, source: Source) -> BTreeSet<String> {
        let has_one = |pattern: &Pattern| pattern.variables().iter().any(|variable| variable.source == source);
        self.named().filter(|(_, pattern)| has_one(pattern)).map(|(group, _)| group.into()).collect()
    }

    /// The patterns of the records that nothing can have removed.
    pub fn lasting(&self) -> impl Iterator<Item = &Pattern> {
        let records = self.records.iter().zip(&self.patterns);
        records.filter(|(record, _)| record.life == Life::Lasting && !record.is_cached).map(|(_, pattern)| pattern)
    }

    pub fn entries(&self) -> impl Iterator<Item = Entry<'_>> {
        let is_generated = |part: &Pattern| part.is_generated() || part.is_wildcard();
        let initial: BTreeSet<_> = self.replaced.iter().map(|record| &record.name).collect();
        self.records.iter().zip(&self.patterns).filter_map(move |(record, pattern)| {
            let Pattern::List(parts) = pattern else { return None };
            let has_fixed_name = !parts[0].contains(&is_generated) && !record.name.contains(ANY_ID);
            let is_initial = has_fixed_name && initial.contains(&record.name);
            Some(Entry { group: &record.group, value: &parts[1], has_fixed_name, is_initial })
        })
    }

    pub fn patterns_mut(&mut self) -> impl Iterator<Item = &mut Pattern> {
        self.patterns.iter_mut().chain(self.results.iter_mut().map(|result| &mut result.pattern))
    }

    /// The numbers and dates that look like timestamps, sorted.
    fn times(&self) -> Vec<i64> {
        let mut times = Vec::new();
        self.named().for_each(|(_, pattern)| pattern.collect_times(&mut times));
        times.sort_unstable();
        times
    }

    pub fn has_times(&self) -> bool {
        !self.times().is_empty()
    }

    /// Takes everything that looks like a timestamp for one.
    pub fn with_moving_times(mut self) -> Self {
        self.patterns_mut().for_each(|pattern| pattern.let_times_move(&|_| true));
        self
    }

    /// Takes a number for a timestamp if it has moved in the twin, which has started `delay` milliseconds later.
    pub fn find_moving_times(&mut self, twin: &Self, delay: u64) {
        self.widen(twin);
        let (mut gone, mut new) = (self.times(), twin.widened(self).times());
        gone.retain(|time| new.binary_search(time).map(|at| new.remove(at)).is_err());
        // One timestamp may have moved to where another was, which has then moved on.
        let mut moved = gone.clone();
        for time in self.times().into_iter().filter(|time| !gone.contains(time)) {
            let is_displaced = moved.iter().any(|from| time.abs_diff(from + delay as i64) <= ROUNDING);
            moved.extend(is_displaced.then_some(time));
        }
        self.patterns_mut().for_each(|pattern| pattern.let_times_move(&|time| moved.contains(&time)));
    }

    /// By how much a timestamp of this serial order may differ from that of a run of this length. Wall clocks differ by
    /// up to `skew`.
    pub fn slack(&self, length: u64, skew: u64) -> u64 {
        let elapsed = self.now + length + skew;
        MIN_SLACK.get() + if elapsed > 0 { elapsed + ROUNDING } else { 0 }
    }

    /// Whether the group has a record with a TTL, or an empty node, whose value a comparison looks at.
    pub fn has_transient_data(&self, group: &str, losses: Losses) -> bool {
        let counts = |record: &Record| match record.life {
            Life::Lasting | Life::EmptyNode { is_parent: false } => true,
            _ => self.is_fresh(record, losses),
        };
        self.records.iter().any(|record| record.group == group && counts(record))
    }

    /// Whether the record has a TTL that is too long to have run out during the run.
    fn is_fresh(&self, record: &Record, losses: Losses) -> bool {
        let is_intact = !(losses.early_expiry || losses.eviction && record.is_cached);
        is_intact && matches!(record.life, Life::Expiring(left) if left > self.now as i64)
    }

    /// Compares this, the data of a run, with that of a serial order.
    pub fn compare(&self, serial: &Self, losses: Losses, tolerance: Tolerance<'_>) -> Comparison {
        self.widened(serial).compare_aligned(&serial.widened(self), losses, tolerance)
    }

    fn compare_aligned(&self, serial: &Self, losses: Losses, tolerance: Tolerance<'_>) -> Comparison {
        let (expected, actual) = (serial.keyed(), self.keyed());
        let (missing, extra) =
            unpaired(&expected, &actual, |own, other| own.0 == other.0 && own.1.matches(other.1, tolerance));
        let has_other_results = !results::fit(&self.results, &serial.results, tolerance);
        let mut comparison = Comparison { has_other_results, ..Comparison::default() };
        let sides = [(self, &extra), (serial, &missing)];
        for (side, (own, unpaired)) in sides.iter().enumerate() {
            let ((other, rivals), is_in_run) = (sides[1 - side], side == 0);
            for (at, record) in unpaired.iter().map(|at| (*at, &own.records[*at])) {
                let is_namesake = |rival: &&usize| match is_in_run {
                    true => serial.name(**rival).matches(self.name(at), tolerance),
                    false => serial.name(at).matches(self.name(**rival), tolerance),
                };
                let excuse = match record.life {
                    _ if record.is_cached && losses.eviction => Some("items that may be evicted"),
                    Life::Lasting => None,
                    Life::Expiring(_) => {
                        let namesakes: Vec<_> =
                            rivals.iter().filter(is_namesake).map(|it| &other.records[*it]).collect();
                        let excuse = own.excuse_expiring(record, (other, &namesakes), is_in_run, losses);
                        if let Some(Excuse::Guess(leniency)) = excuse {
                            comparison.guesses.add(leniency, [record.group.clone()]);
                        }
                        excuse.map(|_| "data that expires")
                    }
                    Life::EmptyNode { is_parent } => is_parent.then_some("empty parent nodes"),
                };
                let for_message = |text: &str| match is_in_run {
                    true => tolerance.renaming.shown_in_run(text),
                    false => tolerance.renaming.shown_in_serial(text),
                };
                match excuse {
                    Some(kind) => _ = comparison.left_out.insert((kind, record.group.clone())),
                    None => {
                        let values = comparison.differences.entry(for_message(&record.name)).or_default();
                        values[side].push(for_message(&shown(record)));
                    }
                }
            }
        }
        comparison
    }

    /// Why the other side need not have this expiring record. It has `namesakes` with other values instead.
    fn excuse_expiring(
        &self,
        record: &Record,
        (other, namesakes): (&Self, &[&Record]),
        is_in_run: bool,
        losses: Losses,
    ) -> Option<Excuse> {
        let is_fresh = self.is_fresh(record, losses);
        let conflicts = |it: &&Record| it.life == Life::Lasting || is_fresh && other.is_fresh(it, losses);
        if namesakes.iter().any(conflicts) {
            return None;
        }
        if !namesakes.is_empty() {
            // One side may have lost an earlier value to its TTL.
            return Some(if losses.early_expiry { Excuse::Certain } else { Excuse::Guess(Leniency::Expiry) });
        }
        let may_have_expired = !is_fresh || !other.is_fresh(record, losses);
        match (is_in_run, losses.cleanup) {
            _ if may_have_expired || losses.has_fault => Some(Excuse::Certain),
            // A client that has failed may have left its lock behind, or a session that it should not have opened.
            (true, true) => Some(Excuse::Guess(Leniency::LeftoverKey)),
            (true, false) => None,
            (false, true) => Some(Excuse::Certain),
            (false, false) => losses.absence.then_some(Excuse::Guess(Leniency::AbsentKey)),
        }
    }

    /// Each record's pattern, with whether it expires.
    fn keyed(&self) -> Vec<(bool, &Pattern)> {
        self.records.iter().map(|record| matches!(record.life, Life::Expiring(_))).zip(&self.patterns).collect()
    }

    pub fn names(&self) -> impl Iterator<Item = &Pattern> {
        (0..self.patterns.len()).map(|at| self.name(at))
    }

    fn name(&self, at: usize) -> &Pattern {
        match &self.patterns[at] {
            Pattern::List(parts) => &parts[0],
            other => other,
        }
    }

    /// The kinds of data in this serial order that are not compared exactly, each with a group.
    pub fn inexact(&self) -> BTreeSet<(&'static str, String)> {
        let mut inexact = BTreeSet::new();
        for (group, pattern) in self.named() {
            let kinds = [
                (TIMESTAMPS, pattern.contains(&|part| matches!(part, Pattern::Timestamp(_)))),
                (IDS, pattern.contains(&|part| matches!(part, Pattern::Ids(_) | Pattern::ClientId(_)))),
                ("values that depend on chance or the clock", pattern.contains(&Pattern::is_wildcard)),
            ];
            inexact.extend(kinds.into_iter().filter(|(_, applies)| *applies).map(|it| (it.0, group.to_owned())));
        }
        let records = self.records.iter().map(|it| (it.group.as_str(), format!("{} {}", it.name, it.value)));
        let texts = records.chain(self.results.iter().map(|result| (RESULTS, result.texts.concat())));
        inexact.extend(texts.filter(|(_, text)| text.contains(ANY_ID)).map(|it| (IDS, it.0.to_owned())));
        inexact
    }
}

fn pattern(record: &Record) -> Pattern {
    Pattern::List(vec![Pattern::text(&record.name), Pattern::of(&record.value)])
}

fn shown(record: &Record) -> String {
    record.value.to_string() + if matches!(record.life, Life::Expiring(_)) { " with a TTL" } else { "" }
}
