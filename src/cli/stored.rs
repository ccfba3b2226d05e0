//! Stored traces and former scenario names, for every command that accepts them.

use std::path::Path;

use overtake_checker::Trace;
use overtake_checker::check::guarded;
use overtake_checker::finding::former::{self, Fate};
use overtake_checker::finding::stored::replay_stored;
use overtake_threads::checker::Program;

use super::exit::{Failure, Outcome};
use super::{CommandLine, files, screen};

/// Reads a trace file and brings its names and steps up to date.
pub(super) fn open(line: &CommandLine, path: &Path) -> Outcome<Trace> {
    let trace = files::read_trace(path)?;
    let (trace, notes) = match program_of(line, &trace) {
        Some(program) => {
            let replay = overtake_threads::checker::replay_stored(program, &trace, false);
            (replay.trace, replay.notes)
        }
        None => {
            let replay = guarded(|| replay_stored(&line.scenarios, &trace))
                .map_err(|why| Failure::bad_input(format!("{}: {why}", path.display())))?;
            (replay.trace, replay.notes)
        }
    };
    for note in notes {
        screen::warn(format!("note: {}: {note}", path.display()));
    }
    Ok(trace)
}

/// The index of the trace's scenario among the threaded programs followed by the scenarios.
pub(super) fn position(line: &CommandLine, trace: &Trace) -> Option<usize> {
    let scenarios = line.scenarios.iter().map(|scenario| scenario.name());
    let names: Vec<&str> = line.threads.iter().map(Program::name).chain(scenarios).collect();
    former::scenario_of(&names, trace)
}

/// The threaded program in which a trace replays, if it is a trace of threads.
pub(super) fn program_of<'a>(line: &'a CommandLine, trace: &Trace) -> Option<&'a Program> {
    line.threads.get(position(line, trace)?)
}

/// The index of the scenario that was formerly called `text`. Prints a notice if there is one.
pub(super) fn renamed(names: &[&str], text: &str) -> Option<usize> {
    let former = former::lookup(text)?;
    let at = names.iter().position(|name| matches!(former.fate, Fate::Renamed(new) if new == *name))?;
    screen::warn(format!("note: {}", former.notice()));
    Some(at)
}
