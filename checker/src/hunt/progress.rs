//! How far a hunt has come: a small JSON file, rewritten after each block of runs.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use overtake_sim::world::{Engine, Reductions};
use serde_json::{Value, json};

use super::{Finding, Hunt, Trouble, findings, seed_of};
use crate::scenario::Scenario;
use crate::simulation::{Execution, Monitor, random_walk};

const FILE: &str = "progress.json";
/// Random walks that tell whether a scenario is still the same.
const WALKS: u64 = 48;

/// How often a property was violated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Violated {
    /// Runs that violated it.
    pub runs: u64,
    /// The first of them.
    pub first: u64,
}

/// What some runs add up to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Runs.
    pub runs: u64,
    /// Steps of all runs.
    pub steps: u64,
    /// Runs that ended because a program needed more ids or sessions than a world can name.
    pub outgrown: u64,
    /// Bits of the `sometimes` properties that were reached.
    pub reached: u64,
    /// Violated properties by name.
    pub violated: BTreeMap<String, Violated>,
}

impl Tally {
    /// Adds other runs.
    pub(super) fn add(&mut self, other: &Tally) {
        self.runs += other.runs;
        self.steps += other.steps;
        self.outgrown += other.outgrown;
        self.reached |= other.reached;
        other.violated.iter().for_each(|(name, violated)| self.violate(name, *violated));
    }

    pub(super) fn violate(&mut self, name: &str, violated: Violated) {
        let all = self.violated.entry(name.into()).or_insert(Violated { runs: 0, first: violated.first });
        all.runs += violated.runs;
        all.first = all.first.min(violated.first);
    }
}

/// A hunt, and the runs that are done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Name of the scenario.
    pub scenario: String,
    /// What must be typed to do the same runs.
    command: String,
    /// A hash of what programs and world do on some random walks: a hunt does not go on when they have changed.
    behaviour: String,
    /// The first run.
    pub from: u64,
    /// The run behind the last one that is done.
    pub to: u64,
    /// What the runs add up to.
    pub tally: Tally,
}

impl Progress {
    /// The progress in the hunt's folder, or none so far.
    pub(super) fn resume(hunt: &Hunt<'_>) -> Result<Self, Trouble> {
        let new = Self {
            scenario: hunt.scenario.name().into(),
            command: hunt.command.clone(),
            behaviour: format!("{:016x}", behaviour(hunt.scenario).map_err(Trouble::Mismatch)?),
            from: hunt.from,
            to: hunt.from,
            tally: Tally::default(),
        };
        let Some(old) = Self::read(&hunt.folder)? else { return Ok(new) };
        let other = match () {
            () if old.behaviour != new.behaviour => "of this scenario with other bounds, or before it was changed",
            () if (&old.command, old.from) != (&new.command, new.from) => "with other options",
            () => return Ok(old),
        };
        let folder = hunt.folder.display();
        Err(Trouble::Mismatch(format!("{folder} holds a hunt {other}; choose another folder or remove it (see --out)")))
    }

    /// Reads the progress in a folder; `None` when there is none.
    ///
    /// # Errors
    /// When there is a file that is something else.
    pub fn read(folder: &Path) -> Result<Option<Self>, Trouble> {
        let path = folder.join(FILE);
        match fs::read_to_string(&path) {
            Ok(text) => Self::parse(&text).map(Some).ok_or_else(|| {
                Trouble::Mismatch(format!("{} is not the progress of a hunt; remove it", path.display()))
            }),
            // Where no folder can be, writing will say so.
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(None),
            Err(error) => Err(Trouble::Mismatch(format!("cannot read {}: {error}", path.display()))),
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let value: Value = serde_json::from_str(text).ok()?;
        let number = |key: &str| value[key].as_u64();
        let word = |key: &str| value[key].as_str().map(str::to_owned);
        let mut tally = Tally {
            runs: number("runs")?,
            steps: number("steps")?,
            outgrown: number("outgrown")?,
            reached: number("reached")?,
            violated: BTreeMap::new(),
        };
        for (name, entry) in value["violated"].as_object()? {
            tally.violate(name, Violated { runs: entry["runs"].as_u64()?, first: entry["first"].as_u64()? });
        }
        let (scenario, command, behaviour) = (word("scenario")?, word("command")?, word("behaviour")?);
        Some(Self { scenario, command, behaviour, from: number("from")?, to: number("to")?, tally })
    }

    /// Writes the progress into the folder.
    pub(super) fn write(&self, folder: &Path) -> Result<(), Trouble> {
        let Tally { runs, steps, outgrown, reached, violated } = &self.tally;
        let violated = violated.iter().map(|(name, v)| (name.clone(), json!({"runs": v.runs, "first": v.first})));
        let value = json!({
            "scenario": self.scenario,
            "command": self.command,
            "behaviour": self.behaviour,
            "from": self.from,
            "to": self.to,
            "runs": runs,
            "steps": steps,
            "outgrown": outgrown,
            "reached": reached,
            "violated": violated.collect::<serde_json::Map<String, Value>>(),
        });
        write_whole(&folder.join(FILE), &format!("{value:#}\n"))
    }
}

/// Writes a file so that nobody ever sees half of it.
pub(super) fn write_whole(path: &Path, text: &str) -> Result<(), Trouble> {
    let half = path.with_extension("half");
    let write = || {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(&half, text)?;
        fs::rename(&half, path)
    };
    write().map_err(|error| Trouble::File(format!("cannot write {}: {error}", path.display())))
}

/// A hash of the properties, of the bounds, and of every step of some random walks. A change that shows on none of them is not noticed.
fn behaviour(scenario: &Scenario) -> Result<u64, String> {
    let mut text = format!("{} {:?}\n", scenario.bounds(), scenario.all_properties());
    let mut world = scenario.world()?;
    for number in 0..WALKS {
        if world.error().is_some() {
            // What went wrong is told by the hunt itself.
            world = scenario.world()?;
        }
        let mut engine = Engine::new(&world, Reductions::NONE);
        let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
        // The seeds are those of no hunt.
        let run = random_walk(Execution::new(&mut engine, &mut monitor), seed_of(u64::MAX, number));
        if world.error().is_none() {
            text += &format!("{} {:?}\n", run.describe(&world).join("\n"), run.violated);
        }
    }
    // FNV-1a (Fowler, Noll and Vo): the same in every version and on every machine.
    Ok(text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)))
}

/// Merges hunts that did ranges of the same runs, one behind the other, into the folder `to`: its files are those of one hunt that did all
/// the runs.
///
/// # Errors
/// When a folder holds no hunt, the hunts are different, runs between them are missing, or a file cannot be written.
pub fn merge(folders: &[PathBuf], to: &Path) -> Result<(Progress, BTreeMap<String, Finding>), Trouble> {
    let mut parts = Vec::new();
    for folder in folders {
        let part = Progress::read(folder)?;
        parts.push((part.ok_or_else(|| Trouble::Mismatch(format!("{} holds no hunt", folder.display())))?, folder));
    }
    parts.sort_by_key(|(part, _)| part.from);
    let mut parts = parts.into_iter();
    let (mut all, first) = parts.next().ok_or_else(|| Trouble::Mismatch("there is nothing to merge".into()))?;
    let mut found = findings::read(first);
    for (part, folder) in parts {
        if (&part.command, &part.behaviour) != (&all.command, &all.behaviour) {
            return Err(Trouble::Mismatch(format!("{} holds a hunt with other options", folder.display())));
        }
        if part.from != all.to {
            let sentence = format!("runs {} to {} are missing, or there twice: ranges must adjoin", all.to, part.from);
            return Err(Trouble::Mismatch(sentence));
        }
        all.to = part.to;
        all.tally.add(&part.tally);
        for (property, finding) in findings::read(folder) {
            if found.get(&property).is_none_or(|known| finding.run < known.run) {
                found.insert(property, finding);
            }
        }
    }
    found.values_mut().try_for_each(|finding| finding.copy(to))?;
    all.write(to)?;
    Ok((all, found))
}
