//! Reads files and writes them atomically.

use std::fs;
use std::path::{Path, PathBuf};

use overtake_checker::Trace;
use overtake_checker::output::files as output;

use super::exit::{Exit, Failure, Outcome};

fn cannot_write(path: &Path, error: &std::io::Error) -> Failure {
    let sentence = format!("cannot write {}: {error}; choose a writable path", path.display());
    Failure::new(Exit::CannotWrite, sentence)
}

/// Fails if writing to the path would destroy a trace or a hunt.
pub(super) fn protect(path: &Path) -> Outcome<()> {
    if !output::is_trace_or_hunt(path) {
        return Ok(());
    }
    let cause = match path.exists() {
        true => format!("refusing to overwrite {}, which holds a trace or a hunt", path.display()),
        false => format!("refusing to write {}, which is named like a trace or a hunt", path.display()),
    };
    let sentence = format!("{cause}\n  help: give the output a file name of its own");
    Err(Failure::new(Exit::CannotWrite, sentence))
}

/// Writes a report or a page atomically, unless that would destroy a trace or a hunt.
pub(super) fn write(path: &Path, text: &str) -> Outcome<()> {
    protect(path)?;
    replace(path, text)
}

/// Writes a file atomically, whatever it held.
pub(super) fn replace(path: &Path, text: &str) -> Outcome<()> {
    output::replace(path, text).map_err(|error| cannot_write(path, &error))
}

/// Stores the text of a trace at the path, or under a numbered name if another trace is there. Returns the path used.
pub(super) fn store_trace(path: &Path, text: &str) -> Outcome<PathBuf> {
    output::store_trace(path, text).map_err(|error| cannot_write(path, &error))
}

/// Reads a file.
pub(super) fn read(path: &Path) -> Outcome<String> {
    fs::read_to_string(path).map_err(|error| Failure::bad_input(format!("cannot read {}: {error}", path.display())))
}

/// Reads a trace.
pub(super) fn read_trace(path: &Path) -> Outcome<Trace> {
    Trace::read(path).map_err(Failure::bad_input)
}

/// Writes a trace into the folder and returns its path. The name includes `other` bounds than the scenario's own.
pub(super) fn write_trace(folder: &Path, trace: &Trace, other: &str) -> Outcome<PathBuf> {
    store_trace(&folder.join(trace.file_name(other)), &trace.to_string())
}
