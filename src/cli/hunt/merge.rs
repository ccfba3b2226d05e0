//! `merge`: joins the parts of hunts.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use overtake_checker::hunt::merge as merge_parts;
use serde_json::json;

use super::{failure, report};
use crate::cli::CommandLine;
use crate::cli::exit::{Exit, Failure, Outcome};
use crate::cli::screen::say;

pub(in crate::cli) fn merge(line: &CommandLine, folders: &[PathBuf], out: &Path, as_json: bool) -> Outcome {
    let mut exit = Exit::Inconclusive;
    let mut hunts = Vec::new();
    for (name, parts) in parts_by_name(folders)? {
        let folder = out.join(name);
        let (all, findings) = merge_parts(&parts, &folder).map_err(|trouble| failure(&trouble))?;
        if report::has_violations(&all.tally, &findings) {
            exit = exit.worse(Exit::Falsified);
        }
        report::note_migration(&all);
        if as_json {
            let mut hunt = report::json(&all, &findings, &folder);
            // A merge keeps every run, even of shards that are ahead of the others.
            hunt["left_over"] = 0.into();
            hunts.push(hunt);
        } else {
            report::print(line, &all, &findings)?;
        }
    }
    if as_json {
        say(json!({ "hunts": hunts, "exit": exit as u8 }))?;
    }
    Ok(exit)
}

/// The hunts inside the folders, grouped by the name of their own folder.
fn parts_by_name(folders: &[PathBuf]) -> Outcome<BTreeMap<OsString, Vec<PathBuf>>> {
    let mut parts: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for folder in folders {
        let entries = std::fs::read_dir(folder)
            .map_err(|error| Failure::bad_input(format!("cannot read {}: {error}", folder.display())))?;
        for entry in entries.flatten() {
            if ["progress.json", "progress.jsonl", "found"].iter().any(|name| entry.path().join(name).exists()) {
                parts.entry(entry.file_name()).or_default().push(entry.path());
            }
        }
    }
    if parts.is_empty() {
        let names: Vec<String> = folders.iter().map(|folder| folder.display().to_string()).collect();
        return Err(Failure::bad_input(format!(
            "no hunt in {}\n  help: name the folders that were given to `hunt --out`",
            names.join(", ")
        )));
    }
    Ok(parts)
}
