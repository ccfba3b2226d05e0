//! Writing files atomically, and without losing a trace or a hunt.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use crate::finding::trace::Trace;
use crate::property::final_data::split_advice;

/// How many bytes of a file are searched for the first line of a trace.
const MAX_INSPECTED: u64 = 1 << 20;

/// Writes a file atomically, whatever it held. Links, devices and pipes are written to instead of replaced.
pub fn replace(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    if fs::symlink_metadata(path).is_ok_and(|found| !found.is_file()) {
        return fs::write(path, text);
    }
    let thread: String = format!("{:?}", std::thread::current().id()).matches(char::is_numeric).collect();
    let partial = path.with_file_name(format!(".overtake-{}-{thread}", std::process::id()));
    fs::write(&partial, text).and_then(|()| fs::rename(&partial, path)).inspect_err(|_| {
        let _ = fs::remove_file(&partial);
    })
}

/// Where a trace can be stored.
#[derive(Debug)]
pub enum Place {
    /// No file has this name.
    Free(PathBuf),
    /// This file holds the trace already, perhaps with comments.
    Stored(PathBuf),
}

/// Finds the first of `name.trace`, `name.2.trace`, … that holds nothing other than `text`.
pub fn place(path: &Path, text: &str) -> Place {
    let is_same = |stored: String| stored == text || stored.lines().filter(|line| !is_comment(line)).eq(text.lines());
    let (mut candidate, mut number) = (path.to_owned(), 1);
    while fs::symlink_metadata(&candidate).is_ok() {
        if candidate.is_file() && fs::read_to_string(&candidate).is_ok_and(is_same) {
            return Place::Stored(candidate);
        }
        number += 1;
        candidate = path.with_extension(format!("{number}.trace"));
    }
    Place::Free(candidate)
}

/// Stores the text of a trace at its [`place`], and returns the file.
pub fn store_trace(path: &Path, text: &str) -> io::Result<PathBuf> {
    match place(path, text) {
        Place::Free(path) => replace(&path, text).map(|()| path),
        Place::Stored(path) => Ok(path),
    }
}

/// Whether a line of a trace is a comment.
pub fn is_comment(line: &str) -> bool {
    line.trim_start().starts_with('#')
}

/// Whether the title is the one that a search gives to the trace.
pub fn has_generated_title(trace: &Trace) -> bool {
    // Up to release 0.1.2, it had the advice too.
    [split_advice(&trace.because).0, &trace.because].iter().any(|it| trace.title == format!("{}: {it}", trace.scenario))
}

/// Reads a trace to which nobody has added comments or a title. Whatever generated such a file may generate it again.
pub fn read_generated(path: &Path) -> Option<Trace> {
    let text = fs::read_to_string(path).ok().filter(|text| !text.lines().any(is_comment))?;
    text.parse().ok().filter(has_generated_title)
}

fn has_reserved_name(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.ends_with(".trace") || name == "progress.json" || name == "progress.jsonl"
}

/// Whether the file is a trace, even a damaged one, or the state of a hunt. The name decides if it does not exist.
pub fn is_trace_or_hunt(path: &Path) -> bool {
    let Some(path) = fs::canonicalize(path).ok().filter(|path| path.is_file()) else { return has_reserved_name(path) };
    if has_reserved_name(&path) {
        return true;
    }
    let mut bytes = Vec::new();
    let _ = File::open(&path).and_then(|file| file.take(MAX_INSPECTED).read_to_end(&mut bytes));
    // Without its zero bytes, UTF-16 shows the same ASCII text.
    bytes.retain(|byte| *byte != 0);
    let text = String::from_utf8_lossy(&bytes);
    let is_report = text.starts_with("<?xml") || text.starts_with("<!doctype");
    !is_report && text.contains("overtake trace ")
}
