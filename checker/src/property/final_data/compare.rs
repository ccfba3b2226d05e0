//! Compares the final data of a run with that of a serial order.

use std::collections::{BTreeMap, BTreeSet};

use overtake_sim::world::{Ignored, Life, Record, ServerData};

use super::pattern::{Pattern, blur_all, unpaired};

/// Timestamps may always differ by this many milliseconds, because a server makes successive ones distinct.
const MIN_SLACK: u64 = 10;
/// A timestamp may have been rounded to seconds.
const ROUNDING: u64 = 1_000;
/// How many characters of a value a message has.
const MAX_SHOWN: usize = 160;

/// The faults that have removed data in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Losses {
    pub early_expiry: bool,
    pub eviction: bool,
    /// A fault or a failure may have kept a client from deleting an expiring key, such as its lock.
    pub cleanup: bool,
}

/// Data that is ready for comparisons.
#[derive(Clone, Debug)]
pub(super) struct Contents {
    records: Vec<Record>,
    /// The name and the value of each record.
    patterns: Vec<Pattern>,
    now: u64,
}

/// How two [`Contents`] differ.
#[derive(Default)]
pub(super) struct Comparison {
    /// For each name, the values that only the run has, and those that only the serial order has.
    pub differences: BTreeMap<String, [Vec<String>; 2]>,
    /// The kinds of data that were not compared exactly, each with a name or a group.
    pub left_out: BTreeSet<(&'static str, String)>,
}

impl Contents {
    pub fn new(data: &ServerData, ignored: &Ignored) -> Self {
        let records = data.records(ignored);
        let pattern = |record: &Record| Pattern::List(vec![Pattern::text(&record.name), Pattern::of(&record.value)]);
        Self { patterns: records.iter().map(pattern).collect(), records, now: data.now() }
    }

    /// Stops comparing the words of at least `min_len` bytes in which the twin differs.
    pub fn blur(&mut self, twin: &Self, min_len: usize) {
        blur_all(&mut self.patterns, &twin.patterns, min_len);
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

    /// Compares this, the data of a run, with that of a serial order. Wall clocks differ by up to `skew`.
    pub fn compare(&self, serial: &Self, losses: Losses, skew: u64) -> Comparison {
        let elapsed = self.now + serial.now + skew;
        let slack = MIN_SLACK + if elapsed > 0 { elapsed + ROUNDING } else { 0 };
        let (expected, actual) = (serial.keyed(), self.keyed());
        let (missing, extra) =
            unpaired(&expected, &actual, |own, other| own.0 == other.0 && own.1.matches(other.1, slack));
        let mut comparison = Comparison { left_out: serial.inexact(), ..Comparison::default() };
        let sides = [(self, &extra), (serial, &missing)];
        for (side, (own, unpaired)) in sides.iter().enumerate() {
            let (other, rivals) = sides[1 - side];
            for (at, record) in unpaired.iter().map(|at| (*at, &own.records[*at])) {
                let is_namesake = |rival: &&usize| match side {
                    0 => serial.name(**rival).matches(self.name(at), slack),
                    _ => serial.name(at).matches(self.name(**rival), slack),
                };
                let mut namesakes = rivals.iter().filter(is_namesake).map(|rival| &other.records[*rival]);
                let excuse = match record.life {
                    _ if record.is_cached && losses.eviction => Some("items that may be evicted"),
                    Life::Lasting => None,
                    Life::Expiring(_) => {
                        let is_fresh = own.is_fresh(record, losses);
                        let conflicts =
                            |it: &Record| it.life == Life::Lasting || is_fresh && other.is_fresh(it, losses);
                        let outlasts_both = is_fresh && other.is_fresh(record, losses) && !losses.cleanup;
                        let must_exist = outlasts_both && namesakes.clone().next().is_none();
                        (!must_exist && !namesakes.any(conflicts)).then_some("data that expires")
                    }
                    Life::EmptyNode { is_parent } => is_parent.then_some("empty parent nodes"),
                };
                match excuse {
                    Some(kind) => _ = comparison.left_out.insert((kind, record.group.clone())),
                    None => comparison.differences.entry(record.name.clone()).or_default()[side].push(shown(record)),
                }
            }
        }
        comparison
    }

    /// Each record's pattern, with whether it expires.
    fn keyed(&self) -> Vec<(bool, &Pattern)> {
        self.records.iter().map(|record| matches!(record.life, Life::Expiring(_))).zip(&self.patterns).collect()
    }

    fn name(&self, at: usize) -> &Pattern {
        match &self.patterns[at] {
            Pattern::List(parts) => &parts[0],
            other => other,
        }
    }

    fn inexact(&self) -> BTreeSet<(&'static str, String)> {
        let is_wildcard = |part: &Pattern| matches!(part, Pattern::Any | Pattern::AnyWord(..));
        let mut inexact = BTreeSet::new();
        for (record, pattern) in self.records.iter().zip(&self.patterns) {
            let kinds = [
                ("timestamps", pattern.contains(&|part| matches!(part, Pattern::Time(_)))),
                ("values that depend on chance or the clock", pattern.contains(&is_wildcard)),
                ("generated ids", format!("{} {}", record.name, record.value).contains("<id>")),
            ];
            inexact.extend(kinds.into_iter().filter(|(_, applies)| *applies).map(|it| (it.0, record.group.clone())));
        }
        inexact
    }
}

fn shown(record: &Record) -> String {
    let mut text = record.value.to_string();
    if let Some((end, _)) = text.char_indices().nth(MAX_SHOWN) {
        text.replace_range(end.., "…");
    }
    text + if matches!(record.life, Life::Expiring(_)) { " with a TTL" } else { "" }
}
