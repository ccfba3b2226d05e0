//! Findings of a hunt: written at once as they are found, and shrunk at the end.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use overtake_sim::world::World;

use super::progress::write_whole;
use super::{Hunt, Trouble};
use crate::check::finding;
use crate::finding::replay::{judge, replay};
use crate::finding::shrink::shrink;
use crate::finding::trace::Trace;
use crate::property::Property;
use crate::simulation::Run;

/// The folder, below that of the hunt, for traces as they were found.
const AS_FOUND: &str = "found";

/// The first run that violates a property.
#[derive(Clone, Debug)]
pub struct Finding {
    /// Number of the run.
    pub run: u64,
    /// The trace as it was found.
    pub found: Trace,
    /// The shrunk trace.
    pub shrunk: Option<Trace>,
    /// Why it may not be minimal, or was not shrunk.
    pub doubts: Vec<String>,
    /// The file of the shrunk trace, or else of the found one.
    pub file: PathBuf,
}

fn read_trace(path: &Path) -> Option<Trace> {
    fs::read_to_string(path).ok()?.parse().ok()
}

/// The findings in the folder, by property.
pub(super) fn read(folder: &Path) -> BTreeMap<String, Finding> {
    let mut findings = BTreeMap::new();
    for entry in fs::read_dir(folder.join(AS_FOUND)).into_iter().flatten().flatten() {
        let Some(found) = read_trace(&entry.path()) else { continue };
        let number = found.found_by.rsplit_once(" --from ").and_then(|(_, rest)| rest.strip_suffix(" --runs 1"));
        let Some(run) = number.and_then(|number| number.parse().ok()) else { continue };
        let small = folder.join(found.file_name(""));
        let shrunk = read_trace(&small).filter(|small| small.found_by == found.found_by);
        let file = if shrunk.is_some() { small } else { entry.path() };
        findings.insert(found.violates.clone(), Finding { run, found, shrunk, doubts: Vec::new(), file });
    }
    findings
}

/// The findings of earlier sessions of the hunt.
pub(super) fn known(hunt: &Hunt<'_>) -> BTreeMap<String, Finding> {
    let mut findings = read(&hunt.folder);
    findings.retain(|_, finding| finding.found.found_by == command(hunt, finding.run));
    findings
}

/// The command that does one run again.
fn command(hunt: &Hunt<'_>, run: u64) -> String {
    format!("{} --from {run} --runs 1", hunt.command)
}

impl Finding {
    /// Writes the trace of a run that violates the property.
    pub(super) fn write(
        hunt: &Hunt<'_>,
        world: &World,
        property: &Property,
        number: u64,
        run: &Run,
    ) -> Result<Self, Trouble> {
        let steps = run.describe(world);
        // Replaying makes lists of children come in any order, which would change later runs in the same world.
        let fresh = hunt.scenario.world().map_err(Trouble::Mismatch)?;
        let taken = replay(&fresh, &steps).unwrap_or_default();
        let because = judge(&fresh, &taken, 0, property).ok_or_else(|| {
            Trouble::Broken(format!("run {number} violates {:?} and its steps do not: please report it", property.name))
        })?;
        let found =
            Trace { found_by: command(hunt, number), ..finding(hunt.scenario, property, because, taken, 0).trace };
        let file = hunt.folder.join(AS_FOUND).join(found.file_name(""));
        write_whole(&file, &found.to_string())?;
        Ok(Self { run: number, found, shrunk: None, doubts: Vec::new(), file })
    }

    /// Shrinks the finding, as far as the hunt wants it.
    pub(super) fn shrink(&mut self, hunt: &Hunt<'_>) -> Result<(), Trouble> {
        let Some(limits) = hunt.shrink.as_ref().filter(|_| self.shrunk.is_none()) else { return Ok(()) };
        let shrunk = shrink(hunt.scenario, hunt.repair, &self.found, limits);
        if hunt.stop.load(Ordering::Relaxed) {
            self.doubts = vec!["interrupted: it is shrunk when the hunt goes on".into()];
            return Ok(());
        }
        match shrunk {
            Err(why) => self.doubts = vec![why],
            Ok(shrunk) => {
                self.file = hunt.folder.join(self.found.file_name(""));
                write_whole(&self.file, &shrunk.finding.trace.to_string())?;
                (self.shrunk, self.doubts) = (Some(shrunk.finding.trace), shrunk.doubts);
            }
        }
        Ok(())
    }

    /// Writes the finding into the folder of another hunt.
    pub(super) fn copy(&mut self, folder: &Path) -> Result<(), Trouble> {
        self.file = folder.join(AS_FOUND).join(self.found.file_name(""));
        write_whole(&self.file, &self.found.to_string())?;
        if let Some(shrunk) = &self.shrunk {
            self.file = folder.join(self.found.file_name(""));
            write_whole(&self.file, &shrunk.to_string())?;
        }
        Ok(())
    }
}
