//! The progress of a hunt: a small JSON file that is rewritten after each block of runs.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use overtake_sim::program::ProgramError;
use overtake_sim::world::{Engine, Reductions, World};
use serde_json::{Value, json};

use super::sampling::{Shard, same_runs};
use super::{Deadline, Hunt, Trouble, migrate, seed_of};
use crate::scenario::Scenario;
use crate::simulation::{Execution, Monitor, random_walk};

const FILE: &str = "progress.json";
/// The version of the format. A file without one is read as this version; version 2 is in [`migrate`].
const VERSION: u64 = 3;
/// Random walks that tell whether a scenario is still the same.
const WALKS: u64 = 48;
/// Random walks that are replayed under perturbations before a hunt of production code.
const VERIFIED_WALKS: u64 = 16;

/// The violations of one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Violated {
    /// The number of runs that violated it.
    pub runs: u64,
    /// The run number of the first violation.
    pub first: u64,
}

/// The totals of a set of runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// The number of runs.
    pub runs: u64,
    /// The number of steps in all runs.
    pub steps: u64,
    /// The number of runs that ended because a program needed more ids or sessions than a world supports.
    pub outgrown: u64,
    /// The `sometimes` properties that were reached, as a bit set of their indices.
    pub reached: u64,
    /// The violated properties, by name.
    pub violated: BTreeMap<String, Violated>,
}

impl Tally {
    pub(super) fn parse(value: &Value) -> Option<Self> {
        let number = |key: &str| value[key].as_u64();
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
        Some(tally)
    }

    /// Adds other runs.
    pub(super) fn add(&mut self, other: &Tally) {
        self.runs = self.runs.saturating_add(other.runs);
        self.steps = self.steps.saturating_add(other.steps);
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

/// Statistics on the lengths of runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lengths {
    /// The number of steps in the longest run.
    pub longest: u64,
    /// The number of runs that were cut off at the step limit.
    pub limited: u64,
}

impl Lengths {
    pub(super) fn parse(value: &Value) -> Option<Self> {
        Some(Self { longest: value["longest"].as_u64()?, limited: value["limited"].as_u64()? })
    }
}

/// The stored state of a hunt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The name of the scenario.
    pub scenario: String,
    /// What must be typed to do the same runs.
    pub(super) command: String,
    /// A hash of what programs and world do on some random walks: a hunt does not go on when they have changed.
    pub(super) behaviour: String,
    /// The hash is that of version 2, which can be compared only with others of that version.
    pub(super) behaviour_is_legacy: bool,
    /// Today's names of the properties in migrated traces, by their former names.
    pub(super) renamed: BTreeMap<String, String>,
    pub(super) shard: Shard,
    /// Where each shard stopped, after a merge of shards of which some had come further than `to`.
    pub(super) shard_ends: Vec<u64>,
    /// The number of the first run.
    pub from: u64,
    /// The end of the completed range of runs, exclusive.
    pub to: u64,
    /// The totals of the completed runs.
    pub tally: Tally,
    /// The lengths of the runs, or `None` if an earlier release executed some without recording them.
    pub lengths: Option<Lengths>,
    /// The number of runs that were migrated from format version 2.
    pub migrated_runs: u64,
}

impl Progress {
    pub(super) fn new(scenario: &str, command: &str, behaviour: &str, from: u64, shard: Shard) -> Self {
        Self {
            scenario: scenario.into(),
            command: command.into(),
            behaviour: behaviour.into(),
            behaviour_is_legacy: false,
            shard,
            renamed: BTreeMap::new(),
            shard_ends: Vec::new(),
            from,
            to: from,
            tally: Tally::default(),
            lengths: Some(Lengths::default()),
            migrated_runs: 0,
        }
    }

    /// The progress in the hunt's folder, or none so far. A state of version 2 is migrated, and its file stays.
    pub(super) fn resume(hunt: &Hunt<'_>, shard: Shard, deadline: &Deadline) -> Result<Self, Trouble> {
        let behaviour = behaviour(hunt.scenario, deadline).map_err(Trouble::Mismatch)?;
        let stored = Self::read(&hunt.folder)?;
        // Past the deadline no run is added, so the stored hunt need not be compared.
        let hash = behaviour.as_deref().or(stored.as_ref().map(|stored| &*stored.behaviour)).unwrap_or_default();
        let new = Self::new(hunt.scenario.name(), &hunt.command, hash, hunt.from, shard);
        let Some(mut stored) = stored else { return Ok(new) };
        let other_runs = ((stored.from, stored.shard) != (new.from, new.shard)).then_some("with other options");
        if let Some(difference) = stored.difference(&new).or(other_runs) {
            return Err(stored.occupies(&hunt.folder, difference));
        }
        if let Some(behaviour) = behaviour.filter(|_| stored.behaviour_is_legacy) {
            stored.rename(&migrate::renamed_properties(&stored, hunt.scenario));
            stored =
                Self { scenario: new.scenario, command: new.command, behaviour, behaviour_is_legacy: false, ..stored };
            stored.write(&hunt.folder)?;
        }
        Ok(stored)
    }

    /// Whether the folder holds a hunt of this scenario from a release without the shared clock.
    pub(super) fn is_clockless(hunt: &Hunt<'_>, deadline: &Deadline) -> Result<bool, Trouble> {
        let Some(stored) = Self::read(&hunt.folder)? else { return Ok(false) };
        let clockless = behaviour(&hunt.scenario.without_clock(), deadline).map_err(Trouble::Mismatch)?;
        Ok(stored.behaviour_is_legacy || Some(stored.behaviour) == clockless)
    }

    /// Why a run of this hunt differs from the other's run of the same number, if it does.
    pub(super) fn difference(&self, other: &Self) -> Option<&'static str> {
        if self.behaviour_is_legacy == other.behaviour_is_legacy && self.behaviour != other.behaviour {
            return Some("of this scenario with other bounds, or before it was changed");
        }
        (!same_runs(&self.command, &other.command)).then_some("with other options")
    }

    /// The error for another hunt that wants this one's folder.
    pub(super) fn occupies(&self, folder: &Path, difference: &str) -> Trouble {
        let shard = if self.shard == Shard::WHOLE { String::new() } else { format!(" --shard {}", self.shard) };
        Trouble::Mismatch(format!(
            "{} holds a hunt {difference}\n  note: it has {} runs of: {} --from {}{shard}\n  \
             help: choose another folder with --out",
            folder.display(),
            self.tally.runs,
            self.command,
            self.from
        ))
    }

    /// Counts violations under the new names of their properties.
    pub(super) fn rename(&mut self, renamed: &BTreeMap<String, String>) {
        self.renamed.extend(renamed.clone());
        for (old, new) in &self.renamed {
            if let Some(violated) = self.tally.violated.remove(old) {
                self.tally.violate(new, violated);
            }
        }
    }

    /// Counts further runs.
    pub(super) fn add(&mut self, tally: &Tally, lengths: Option<Lengths>) {
        self.tally.add(tally);
        self.lengths = self.lengths.zip(lengths).map(|(own, more)| Lengths {
            longest: own.longest.max(more.longest),
            limited: own.limited.saturating_add(more.limited),
        });
    }

    /// No run from this number on is done.
    pub(super) fn end(&self) -> u64 {
        self.shard_ends.iter().copied().fold(self.to, u64::max)
    }

    /// Whether this hunt has yet to do a run that is not before `to`.
    pub(super) fn lacks(&self, run: u64) -> bool {
        let merged_shard = run.checked_rem(self.shard_ends.len() as u64);
        run % self.shard.of + 1 == self.shard.index && merged_shard.is_none_or(|at| run >= self.shard_ends[at as usize])
    }

    /// Reads the progress in a directory, in any supported format version. Returns `None` if there is none.
    ///
    /// # Errors
    /// If the file is damaged, or a later release wrote it.
    pub fn read(folder: &Path) -> Result<Option<Self>, Trouble> {
        match read_file(&folder.join(FILE), Self::parse)? {
            None => read_file(&folder.join(migrate::FILE), migrate::parse),
            progress => Ok(progress),
        }
    }

    fn parse(text: &str) -> Result<Option<Self>, String> {
        let value: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if let Some(version) = value.get("version").filter(|version| **version != VERSION) {
            return Err(format!("it has version {version}, and this release reads versions up to {VERSION}"));
        }
        Ok(Some(Self::from_json(&value).ok_or("a field is missing or has the wrong type")?))
    }

    fn from_json(value: &Value) -> Option<Self> {
        let text = |key: &str| value[key].as_str();
        let shard = text("shard").map_or(Ok(Shard::WHOLE), str::parse).ok()?;
        Some(Self {
            behaviour_is_legacy: value["behaviour_is_legacy"] == true,
            shard_ends: value["shard_ends"]
                .as_array()
                .into_iter()
                .flatten()
                .map(Value::as_u64)
                .collect::<Option<_>>()?,
            renamed: serde_json::from_value(value["renamed"].clone()).unwrap_or_default(),
            to: value["to"].as_u64()?,
            tally: Tally::parse(value)?,
            lengths: Lengths::parse(value),
            migrated_runs: value["migrated_runs"].as_u64().unwrap_or(0),
            ..Self::new(text("scenario")?, text("command")?, text("behaviour")?, value["from"].as_u64()?, shard)
        })
    }

    /// Writes the progress into the folder.
    pub(super) fn write(&self, folder: &Path) -> Result<(), Trouble> {
        let Tally { runs, steps, outgrown, reached, violated } = &self.tally;
        let violated = violated.iter().map(|(name, v)| (name.clone(), json!({"runs": v.runs, "first": v.first})));
        let value = json!({
            "version": VERSION,
            "scenario": self.scenario,
            "command": self.command,
            "behaviour": self.behaviour,
            "behaviour_is_legacy": self.behaviour_is_legacy,
            "renamed": self.renamed,
            "shard": self.shard.to_string(),
            "shard_ends": if self.end() > self.to { &self.shard_ends[..] } else { &[] },
            "migrated_runs": self.migrated_runs,
            "longest": self.lengths.map(|lengths| lengths.longest),
            "limited": self.lengths.map(|lengths| lengths.limited),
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

fn read_file(path: &Path, parse: fn(&str) -> Result<Option<Progress>, String>) -> Result<Option<Progress>, Trouble> {
    match fs::read_to_string(path) {
        Ok(text) => parse(&text).map_err(|why| {
            Trouble::Mismatch(format!("{} is not a readable hunt progress file: {why}", path.display()))
        }),
        // Where no folder can be, writing will say so.
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(None),
        Err(error) => Err(Trouble::Mismatch(format!("cannot read {}: {error}", path.display()))),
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

/// Verifies a few random runs of production code. Returns `true` if a client must be run differently from now on, for
/// example because it draws random numbers.
pub(crate) fn reveals_nondeterminism(scenario: &Scenario) -> Result<bool, String> {
    Ok(learns_more(scenario, &scenario.world()?))
}

fn learns_more(scenario: &Scenario, world: &World) -> bool {
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
    for number in 0..VERIFIED_WALKS {
        random_walk(Execution::new(&mut engine, &mut monitor), seed_of(u64::MAX, number));
    }
    world.automaton().run_again();
    matches!(world.error(), Some(ProgramError::LearntMore { .. }))
}

/// A hash of the properties, of the bounds, and of every step of some random walks, or `None` past the deadline. A
/// change that shows on none of the walks is not noticed.
fn behaviour(scenario: &Scenario, deadline: &Deadline) -> Result<Option<String>, String> {
    while scenario.has_clock() && learns_more(scenario, &deadline.world(scenario)?) {}
    let mut text = format!("{} {:?}\n", scenario.bounds(), scenario.all_properties());
    let mut world = deadline.world(scenario)?;
    for number in 0..WALKS {
        if world.error().is_some() {
            // What went wrong is told by the hunt itself.
            world = deadline.world(scenario)?;
        }
        let mut engine = Engine::new(&world, Reductions::NONE);
        let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
        // The seeds are those of no hunt.
        let run = random_walk(Execution::new(&mut engine, &mut monitor), seed_of(u64::MAX, number));
        if deadline.is_over() {
            return Ok(None);
        }
        if world.error().is_none() {
            text += &format!("{} {:?}\n", run.describe(&world).join("\n"), run.violated);
        }
    }
    // FNV-1a (Fowler, Noll and Vo): the same in every version and on every machine.
    let step = |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    Ok(Some(format!("{:016x}", text.bytes().fold(0xcbf2_9ce4_8422_2325, step))))
}
