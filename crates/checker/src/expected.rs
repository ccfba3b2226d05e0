//! The manifest: each scenario's expected verdict and exact counts, as text.
//!
//! Each scenario has one line: `name | bounds | expected | states | transitions | depth`. The numbers come from
//! [`behaviours`] on the unreduced world, unless that is too large. For an expected violation, only the length of the
//! shortest counterexample is recorded.

use std::fmt;
use std::str::FromStr;

use overtake_sim::world::{Reductions, World};

use crate::check::{Checked, Finding, Options, Verdict};
use crate::finding::trace::Malformed;
use crate::scenario::{Expected, Scenario};
use crate::search::Behaviours;
use crate::search::space::WorldSpace;

/// Checks a scenario for its expected verdict. If another property is violated first, the search continues until it has
/// found every violation. A scenario with an expected violation is searched by one thread, so the result is
/// deterministic.
///
/// # Errors
/// As [`check`](crate::check()).
pub fn check_for_expected(scenario: &Scenario, options: &Options) -> Result<Checked, String> {
    let Expected::Falsified(_) = scenario.expected() else {
        return crate::check(scenario, options);
    };
    let mut options = options.clone();
    options.limits.threads = 1;
    let checked = crate::check(scenario, &options)?;
    let another = matches!(checked.verdict, Verdict::Falsified(_))
        && expected_finding(scenario, &checked).is_none()
        && !options.limits.every_property;
    if !another {
        return Ok(checked);
    }
    drop(checked);
    options.limits.every_property = true;
    crate::check(scenario, &options)
}

/// Returns the finding that the scenario expects, if the check produced it.
pub fn expected_finding<'a>(scenario: &Scenario, checked: &'a Checked) -> Option<&'a Finding> {
    let Expected::Falsified(property) = scenario.expected() else {
        return None;
    };
    let Verdict::Falsified(findings) = &checked.verdict else {
        return None;
    };
    findings.iter().find(|f| f.property == *property)
}

/// Checks that the verdict is the expected one.
///
/// # Errors
/// A description of the actual verdict.
pub fn as_expected(scenario: &Scenario, checked: &Checked) -> Result<(), String> {
    let found = |findings: &[Finding]| {
        let told = |f: &Finding| format!("{:?} is violated ({})", f.property, f.because);
        findings.iter().map(told).collect::<Vec<_>>().join(", ")
    };
    let instead = match &checked.verdict {
        Verdict::Proved if *scenario.expected() == Expected::Proved => return Ok(()),
        Verdict::Proved => "every property holds".into(),
        Verdict::Falsified(_) if expected_finding(scenario, checked).is_some() => return Ok(()),
        Verdict::Falsified(findings) => found(findings),
        Verdict::Inconclusive(why) | Verdict::NotCheckable(why) => why.clone(),
    };
    match scenario.expected() {
        // A pass on commands never reads "proved".
        Expected::Proved if !scenario.wording().is_rust() => Err(format!("expected to hold, but {instead}")),
        expected => Err(format!("expected {expected}, but {instead}")),
    }
}

/// The manifest's entry for one scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The name.
    pub name: String,
    /// [`Scenario::bounds`].
    pub bounds: String,
    /// [`Expected`] as text.
    pub expected: String,
    /// The number of distinct states. It is `None` if a violation is expected, or the state space is too large to
    /// count.
    pub states: Option<usize>,
    /// The number of pairs of states that a step connects. It is `None` in the same cases.
    pub transitions: Option<usize>,
    /// The distance to the farthest state (0 if states are not counted), or the length of the shortest counterexample.
    pub depth: usize,
}

impl Entry {
    /// Creates the entry for a scenario that was just checked.
    ///
    /// # Errors
    /// If the verdict is not the expected one.
    pub fn of(scenario: &Scenario, checked: &Checked) -> Result<Self, String> {
        as_expected(scenario, checked).map_err(|why| format!("{:?}: {why}", scenario.name()))?;
        let story = expected_finding(scenario, checked);
        // Under a clock no state recurs, so the number of states depends on the depth of the search.
        let size = if story.is_none() && !checked.world.has_clock() { size_of(&checked.world) } else { None };
        Ok(Self {
            name: scenario.name().into(),
            bounds: scenario.bounds(),
            expected: scenario.expected().to_string(),
            states: size.map(|size| size.states),
            transitions: size.map(|size| size.transitions),
            depth: story.map_or(size.map_or(0, |size| size.depth), |f| f.taken.len()),
        })
    }
}

/// States up to which a world is counted.
const COUNTED: usize = 50_000;

/// Returns the size of a world's unreduced state space, if it can be counted.
pub fn size_of(world: &World) -> Option<Behaviours> {
    let reductions = Reductions { renumber: true, ..Reductions::NONE };
    WorldSpace::new(world, reductions, &[]).behaviours(COUNTED)
}

impl Entry {
    /// Whether both say the same. A world that is nearly too large to be counted may be counted in one of them only.
    fn agrees(&self, other: &Self) -> bool {
        let uncounted = |entry: &Self| Self { states: None, transitions: None, depth: 0, ..entry.clone() };
        match self.states.is_some() == other.states.is_some() {
            true => self == other,
            false => uncounted(self) == uncounted(other),
        }
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = |n: Option<usize>| n.map_or("-".into(), |n: usize| n.to_string());
        let Self { name, bounds, expected, states, transitions, depth } = self;
        write!(f, "{name} | {bounds} | {expected} | {} | {} | {depth}", number(*states), number(*transitions))
    }
}

impl FromStr for Entry {
    type Err = String;

    fn from_str(line: &str) -> Result<Self, String> {
        let fields: Vec<&str> = line.split('|').map(str::trim).collect();
        let [name, bounds, expected, states, transitions, depth] = fields[..] else {
            return Err(format!(
                "{} fields, not 6: name | bounds | expected | states | transitions | depth",
                fields.len()
            ));
        };
        let number = |text: &str| text.parse::<usize>().map_err(|_| format!("{text:?} is not a number"));
        let optional = |text: &str| match text {
            "-" => Ok(None),
            text => number(text).map(Some),
        };
        Ok(Self {
            name: name.into(),
            bounds: bounds.into(),
            expected: expected.into(),
            states: optional(states)?,
            transitions: optional(transitions)?,
            depth: number(depth)?,
        })
    }
}

/// The entries of all scenarios, in the order of the catalogue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Manifest {
    /// The scenarios.
    pub entries: Vec<Entry>,
}

const HEAD: &str = "\
# What every scenario ends with, to the last state. Generated by `overtake snapshots --write`, checked by the tests.
# A scenario that must break has no numbers but the length of its shortest story.
# name | bounds | expected | states | transitions | depth
";

impl fmt::Display for Manifest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(HEAD)?;
        self.entries.iter().try_for_each(|entry| writeln!(f, "{entry}"))
    }
}

impl FromStr for Manifest {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        let mut manifest = Manifest::default();
        for (at, line) in text.lines().enumerate() {
            if line.trim().is_empty() || line.starts_with('#') {
                continue;
            }
            let entry: Entry = line.parse().map_err(|why| Malformed { line: at + 1, why })?;
            if manifest.get(&entry.name).is_some() {
                return Err(Malformed { line: at + 1, why: format!("{:?} is there twice", entry.name) });
            }
            manifest.entries.push(entry);
        }
        Ok(manifest)
    }
}

impl Manifest {
    /// Returns the entry with this name.
    pub fn get(&self, name: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.name == name)
    }

    /// Fills in missing counts from an earlier manifest. A world that is nearly too large is counted only in some
    /// builds.
    #[must_use]
    pub fn with_counts_of(mut self, earlier: &Manifest) -> Self {
        for entry in self.entries.iter_mut().filter(|entry| entry.states.is_none()) {
            if let Some(counted) = earlier.get(&entry.name).filter(|counted| counted.agrees(entry)) {
                *entry = counted.clone();
            }
        }
        self
    }

    /// Describes how a fresh manifest differs from this one, in one sentence per scenario. Order is ignored.
    pub fn differences(&self, fresh: &Manifest) -> Vec<String> {
        let mut differences = Vec::new();
        for entry @ Entry { name, .. } in &fresh.entries {
            match self.get(name) {
                None => differences.push(format!("{name:?} is not in the manifest: {entry}")),
                Some(kept) if !kept.agrees(entry) => {
                    differences.push(format!("{name:?}: the manifest says\n  {kept}\nand it is\n  {entry}"));
                }
                Some(_) => {}
            }
        }
        for Entry { name, .. } in self.entries.iter().filter(|kept| fresh.get(&kept.name).is_none()) {
            differences.push(format!("{name:?} is in the manifest but is not a scenario"));
        }
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest() -> Manifest {
        let entry = |name: &str, states| Entry {
            name: name.into(),
            bounds: "2 clients".into(),
            expected: "proved".into(),
            states,
            transitions: states,
            depth: 7,
        };
        Manifest { entries: vec![entry("a lock", Some(12)), entry("a mutant", None)] }
    }

    #[test]
    fn comes_back_as_it_went_out() {
        assert_eq!(manifest().to_string().parse(), Ok(manifest()));
    }

    #[test]
    fn bad_lines_are_named() {
        for (text, line) in [
            ("a | b | proved | 1 | 2\n", 1),
            ("# \n\na | b | proved | 1 | many | 3\n", 3),
            ("a | b | proved | 1 | 2 | -\n", 1),
            ("a | b | proved | - | - | 2\na | b | proved | - | - | 2\n", 2),
        ] {
            assert_eq!(text.parse::<Manifest>().unwrap_err().line, line, "{text:?}");
        }
    }

    #[test]
    fn differences_name_what_is_missing_added_and_changed() {
        let mut other = manifest();
        assert!(manifest().differences(&other).is_empty());
        other.entries[0].states = Some(13);
        other.entries[1].name = "another".into();
        let told = manifest().differences(&other);
        assert_eq!(told.len(), 3, "{told:?}");
    }
}
