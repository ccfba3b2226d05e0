//! The findings of a hunt. Each is written as soon as it is found, and shrunk later.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use overtake_sim::program::ProgramError;
use overtake_sim::world::{Engine, Reductions, World};

use super::progress::write_whole;
use super::sampling::same_runs;
use super::{Hunt, Progress, Trouble};
use crate::check::finding;
use crate::finding::replay::{judge, replay, take};
use crate::finding::stored::replay_stored;
use crate::finding::trace::Trace;
use crate::output::files::{Place, place, read_generated};
use crate::property::Property;
use crate::regression::shrink::shrink_or_stop;
use crate::search::Limits;
use crate::simulation::Run;

/// The folder, below that of the hunt, for traces as they were found.
const AS_FOUND: &str = "found";
/// The same for traces whose shrinking was cut short. A resumed hunt starts again from the original, so that its final
/// files do not depend on where it was stopped.
const PARTLY_SHRUNK: &str = "partly-shrunk";

/// The first run that violates a property.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The number of the run.
    pub run: u64,
    /// The trace before shrinking.
    pub found: Trace,
    /// The shrunk trace. If a limit has stopped the shrinking, it is the smallest so far, and `doubts` says so.
    pub shrunk: Option<Trace>,
    /// The reasons why the trace may not be minimal, or was not shrunk.
    pub doubts: Vec<String>,
    /// The file of the shrunk trace, or of the original one if it was not shrunk.
    pub file: PathBuf,
}

/// The traces in a folder, ordered by name.
fn traces(folder: &Path) -> BTreeMap<PathBuf, Trace> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let files = files.filter(|file| file.extension().is_some_and(|extension| extension == "trace"));
    files.filter_map(|file| Some((file.clone(), Trace::read(file).ok()?))).collect()
}

/// The command of the hunt that found the trace, and the number of the run.
fn origin(trace: &Trace) -> Option<(&str, u64)> {
    let (command, run) = trace.found_by.strip_suffix(" --runs 1")?.rsplit_once(" --from ")?;
    Some((command, run.parse().ok()?))
}

/// The findings of the hunt in the folder, by property.
pub(super) fn read(folder: &Path, hunt: &Progress) -> BTreeMap<String, Finding> {
    let mut findings: BTreeMap<String, Finding> = BTreeMap::new();
    let all_shrunk = traces(folder);
    for (file, found) in traces(&folder.join(AS_FOUND)) {
        let Some((_, run)) = origin(&found).filter(|(other, _)| same_runs(&hunt.command, other)) else { continue };
        let (file, shrunk) = match all_shrunk.iter().find(|(_, shrunk)| shrunk.found_by == found.found_by) {
            Some((file, shrunk)) => (file.clone(), Some(shrunk.clone())),
            None => (file, None),
        };
        let property = hunt.renamed.get(&found.violates).unwrap_or(&found.violates);
        if findings.get(property).is_none_or(|known| run < known.run) {
            findings.insert(property.clone(), Finding { run, found, shrunk, doubts: Vec::new(), file });
        }
    }
    findings
}

/// Writes a trace into the folder. It replaces nothing but the unedited trace of a later run of the same hunt, which
/// another thread may have reached first.
fn store(folder: &Path, trace: &Trace) -> Result<PathBuf, Trouble> {
    let (path, text) = (folder.join(trace.file_name("")), trace.to_string());
    let is_later = |stored: Trace| match (origin(trace), origin(&stored)) {
        (Some((command, run)), Some((other, later))) => {
            stored.violates == trace.violates && same_runs(command, other) && run < later
        }
        _ => false,
    };
    let place = if read_generated(&path).is_some_and(is_later) { Place::Free(path) } else { place(&path, &text) };
    match place {
        Place::Free(path) => write_whole(&path, &text).map(|()| path),
        Place::Stored(path) => Ok(path),
    }
}

/// Removes a partly shrunk trace that a smaller one replaces, unless the user has edited it, and its folder if empty.
fn discard(file: &Path) {
    if read_generated(file).is_some() {
        // A file that stays does no harm.
        let _ = fs::remove_file(file).and_then(|()| file.parent().map_or(Ok(()), fs::remove_dir));
    }
}

/// What shrinking reduces, the most important first.
fn size(trace: &Trace) -> (usize, u32, usize) {
    (trace.clients, trace.faults.iter().map(|(_, count)| u32::from(*count)).sum(), trace.all_steps().len())
}

/// The command that does one run again.
fn command(hunt: &Hunt<'_>, run: u64) -> String {
    format!("{} --from {run} --runs 1", hunt.command)
}

impl Finding {
    /// Writes the trace of a run that violates the property; `None` if the run must be repeated in processes.
    pub(super) fn write(
        hunt: &Hunt<'_>,
        world: &World,
        property: &Property,
        number: u64,
        run: &Run,
    ) -> Result<Option<Self>, Trouble> {
        // These texts, unlike those of `Run::describe`, tell apart two enabled steps with the same name.
        let taken = take(&mut Engine::new(world, Reductions::NONE), world.initial(), run.steps.iter().copied());
        let steps =
            taken.map_or_else(|| run.describe(world), |taken| taken.into_iter().map(|step| step.text).collect());
        // Replaying makes lists of children come in any order, which would change later runs in the same world.
        let fresh = hunt.scenario.world().map_err(Trouble::Mismatch)?;
        let taken = replay(&fresh, &steps).unwrap_or_default();
        if fresh.has_clock() {
            fresh.verify_run(std::iter::once(fresh.initial()).chain(taken.iter().map(|taken| &taken.state[..])));
        }
        if world.automaton().has_moved() {
            return Ok(None);
        }
        // The violation may be an artefact of a client that cannot be checked.
        if let Some(error) = fresh.error().filter(|error| !matches!(error, ProgramError::LearntMore { .. })) {
            return Err(Trouble::Broken(error.message(hunt.scenario.wording())));
        }
        let because = judge(&fresh, &taken, 0, property).ok_or_else(|| {
            Trouble::Broken(format!(
                "run {number} violates {:?} but its replay does not; please report this bug",
                property.name
            ))
        })?;
        let found =
            Trace { found_by: command(hunt, number), ..finding(hunt.scenario, property, because, taken, 0).trace };
        let file = store(&hunt.folder.join(AS_FOUND), &found)?;
        Ok(Some(Self { run: number, found, shrunk: None, doubts: Vec::new(), file }))
    }

    /// Whether this call of the hunt has yet to try shrinking it.
    pub(super) fn awaits_shrinking(&self) -> bool {
        self.shrunk.is_none() && self.doubts.is_empty()
    }

    /// Shrinks the finding, as far as the limits allow.
    pub(super) fn shrink(&mut self, hunt: &Hunt<'_>, limits: &Limits) -> Result<(), Trouble> {
        // An earlier release may have found it, in other words.
        let current = replay_stored(std::slice::from_ref(hunt.scenario), &self.found);
        match current.and_then(|current| shrink_or_stop(hunt.scenario, hunt.repair, &current.trace, limits)) {
            Err(why) => self.doubts = vec![why],
            Ok((shrunk, true)) => {
                let (trace, stored) = (&shrunk.finding.trace, self.partly_shrunk(hunt));
                if size(trace) < size(stored.as_ref().map_or(&self.found, |(_, stored)| stored)) {
                    store(&hunt.folder.join(PARTLY_SHRUNK), trace)?;
                    stored.into_iter().for_each(|(file, _)| discard(&file));
                }
                self.postpone(hunt);
            }
            Ok((shrunk, false)) => {
                self.file = store(&hunt.folder, &shrunk.finding.trace)?;
                self.partly_shrunk(hunt).into_iter().for_each(|(file, _)| discard(&file));
                (self.shrunk, self.doubts) = (Some(shrunk.finding.trace), shrunk.doubts);
            }
        }
        Ok(())
    }

    /// Leaves the rest of the shrinking to a resumed hunt, and stands for the smallest trace so far.
    pub(super) fn postpone(&mut self, hunt: &Hunt<'_>) {
        if let Some((file, trace)) = self.partly_shrunk(hunt) {
            (self.file, self.shrunk) = (file, Some(trace));
        }
        let why = if hunt.stop.load(Ordering::Relaxed) { "interrupted" } else { "stopped at the time limit" };
        self.doubts = vec![format!("{why}: it will be shrunk when the hunt resumes")];
    }

    /// The smallest trace that unfinished shrinking has left.
    fn partly_shrunk(&self, hunt: &Hunt<'_>) -> Option<(PathBuf, Trace)> {
        let stored = traces(&hunt.folder.join(PARTLY_SHRUNK)).into_iter();
        stored.filter(|(_, trace)| trace.found_by == self.found.found_by).min_by_key(|(_, trace)| size(trace))
    }

    /// Writes the finding into the folder of another hunt.
    pub(super) fn copy(&mut self, folder: &Path) -> Result<(), Trouble> {
        self.file = store(&folder.join(AS_FOUND), &self.found)?;
        if let Some(shrunk) = &self.shrunk {
            self.file = store(folder, shrunk)?;
        }
        Ok(())
    }

    /// The file of the original trace in the hunt's directory.
    pub fn found_file(&self, folder: &Path) -> PathBuf {
        let mut stored = traces(&folder.join(AS_FOUND)).into_iter();
        stored
            .find(|(_, trace)| trace.found_by == self.found.found_by)
            .map_or_else(|| self.file.clone(), |(file, _)| file)
    }
}
