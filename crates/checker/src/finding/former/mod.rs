//! Former names of the built-in scenarios and properties. The tables next to this file describe their own columns.
//!
//! A name that exists today always takes precedence over an entry.

use super::matching::Tolerance;
use super::trace::{Trace, excerpt};

const SCENARIOS: &str = include_str!("scenarios.txt");
const PROPERTIES: &str = include_str!("properties.txt");

/// What happened to a former scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It has this name today.
    Renamed(&'static str),
    /// It was a variant of this scenario, in which its traces replay.
    Merged(&'static str),
    /// Its program is gone. This scenario, if any, covers the same mistake.
    Removed(Option<&'static str>),
}

/// A scenario or a thread program of an earlier release.
#[derive(Clone, Debug)]
pub struct Former {
    /// Its name at the time.
    pub name: &'static str,
    /// What became of it.
    pub fate: Fate,
    /// The further cells of its row.
    changes: Vec<&'static str>,
}

impl Former {
    /// The scenario that replaces it or covers the same mistake.
    pub fn successor(&self) -> Option<&'static str> {
        match self.fate {
            Fate::Renamed(name) | Fate::Merged(name) => Some(name),
            Fate::Removed(cover) => cover,
        }
    }

    /// Describes what happened to the scenario.
    pub fn notice(&self) -> String {
        let fate = match self.fate {
            Fate::Renamed(name) => format!("is now called {name:?}"),
            Fate::Merged(name) => format!("was merged into {name:?}"),
            Fate::Removed(Some(cover)) => format!("was removed; {cover:?} covers the same case today"),
            Fate::Removed(None) => "was removed; no scenario covers the same case today".into(),
        };
        format!("the built-in scenario {:?} {fate}", self.name)
    }

    fn replays_in(&self) -> Option<&'static str> {
        self.successor().filter(|_| !matches!(self.fate, Fate::Removed(_)))
    }

    fn renamed(&self, old: &str) -> Option<&'static str> {
        self.changes.iter().find_map(|cell| cell.strip_prefix(old)?.strip_prefix(" => "))
    }

    /// The scenario that still has a property which this one has dropped.
    pub(super) fn lender_of(&self, property: &str) -> Option<&'static str> {
        self.changes.iter().find_map(|cell| cell.strip_prefix(property)?.strip_prefix(" <= "))
    }

    fn parse(row: &'static str) -> Self {
        let cells: Vec<&str> = row.split(" | ").collect();
        let fate = match cells[1..] {
            ["renamed", name, ..] => Fate::Renamed(name),
            ["merged", name, ..] => Fate::Merged(name),
            ["removed", cover] => Fate::Removed(Some(cover)),
            ["removed"] => Fate::Removed(None),
            _ => panic!("malformed row in scenarios.txt: {row}"),
        };
        Self { name: cells[0], fate, changes: cells.into_iter().skip(3).collect() }
    }
}

fn rows(table: &'static str) -> impl Iterator<Item = &'static str> {
    table.lines().filter(|row| !row.is_empty() && !row.starts_with('#'))
}

/// All former scenarios.
pub fn all() -> impl Iterator<Item = Former> {
    rows(SCENARIOS).map(Former::parse)
}

/// The former scenario of that name, in any letter case.
pub fn lookup(name: &str) -> Option<Former> {
    let is_named = |row: &&str| {
        row.split_at_checked(name.len())
            .is_some_and(|(start, rest)| rest.starts_with(" | ") && start.eq_ignore_ascii_case(name))
    };
    rows(SCENARIOS).find(is_named).map(Former::parse)
}

/// The index of `wanted`, or else of the only name that differs from it in letter case and outer spaces alone.
fn position(names: &[&str], wanted: &str) -> Option<usize> {
    names.iter().position(|name| *name == wanted).or_else(|| {
        let wanted = wanted.trim().to_lowercase();
        let mut similar = (0..names.len()).filter(|at| names[*at].trim().to_lowercase() == wanted);
        similar.next().filter(|_| similar.next().is_none())
    })
}

/// The index of the scenario in which a trace replays.
pub fn scenario_of(names: &[&str], trace: &Trace) -> Option<usize> {
    position(names, &trace.scenario).or_else(|| position(names, lookup(&trace.scenario)?.replays_in()?))
}

/// A trace with today's names.
#[derive(Debug)]
pub struct Translated {
    /// The trace.
    pub trace: Trace,
    /// One sentence for each name that was replaced.
    pub notes: Vec<String>,
    /// How far today's steps may differ from the trace's.
    pub tolerance: Tolerance,
}

/// Replaces the former names in a trace that replays in `scenario`, which has these properties.
pub fn translate(trace: &Trace, scenario: &str, properties: &[&str]) -> Translated {
    let former = lookup(&trace.scenario).filter(|former| former.replays_in() == Some(scenario));
    let mut trace = Trace { scenario: scenario.into(), ..trace.clone() };
    trace.steps = without_times(&trace.steps).unwrap_or(trace.steps);
    let mut notes = Vec::new();
    if let Some(former) = &former {
        notes.extend((former.name != scenario).then(|| former.notice()));
        for step in &mut trace.steps {
            if let Some((thread, action)) = step.split_once(": ") {
                *step = [thread, action].map(|part| former.renamed(part).unwrap_or(part)).join(": ");
            }
        }
    }
    if let Some(at) = position(properties, &trace.violates) {
        trace.violates = properties[at].into();
    } else if let Some(name) = renamed_property(former.as_ref(), &trace.violates, properties) {
        notes.push(format!("the property {:?} is now called {name:?}", excerpt(&trace.violates)));
        trace.violates = name.into();
    }
    // A former name shows that a trace is old. Where all names have stayed the same, any trace may be.
    let is_old = !notes.is_empty()
        || former.is_some_and(|former| former.changes.is_empty() || former.lender_of(&trace.violates).is_some());
    Translated { trace, notes, tolerance: if is_old { Tolerance::Granularity } else { Tolerance::Wording } }
}

/// The steps without the times, such as `[1.25 ms]`, that timed hunts used to put in front of each one.
fn without_times(steps: &[String]) -> Option<Vec<String>> {
    let without_time = |step: &String| {
        let (time, step) = step.strip_prefix('[')?.split_once(" ms] ")?;
        time.parse::<f64>().is_ok().then(|| step.to_owned())
    };
    steps.iter().map(without_time).collect()
}

pub(crate) fn renamed_property(former: Option<&Former>, old: &str, properties: &[&str]) -> Option<&'static str> {
    let own = former.and_then(|former| former.renamed(old));
    let built_in = rows(PROPERTIES).filter_map(|row| row.strip_prefix(old)?.strip_prefix(" => "));
    own.into_iter().chain(built_in).find(|name| properties.contains(name))
}
