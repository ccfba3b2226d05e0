//! `shrink`: findings become small.

use std::path::{Path, PathBuf};

use overtake_checker::check::guarded;
use overtake_checker::finding::shrink::shrink as shrink_now;
use overtake_checker::search::Limits;
use overtake_models::Trace;
use overtake_sim::world::Fault;

use super::check::explain;
use super::exit::{Exit, Failure, Outcome};
use super::screen::{BAD, GOOD, STRONG, field, quoted, say, styled};
use super::{CommandLine, files, interrupts, stored, threads};
use crate::traces::bounded_as;

/// Kinds of faults with their numbers, as a person reads them.
pub(super) fn faults(faults: &[(String, u8)]) -> String {
    let text = |(kind, n): &(String, u8)| match Fault::ALL.into_iter().find(|fault| *n == 1 && fault.name() == kind) {
        Some(fault) => format!("1 {}", fault.singular()),
        None => format!("{n} {kind}"),
    };
    if faults.is_empty() { "no faults".into() } else { faults.iter().map(text).collect::<Vec<_>>().join(", ") }
}

/// How large a finding is.
pub(super) fn size(trace: &Trace) -> String {
    format!("{} steps ({} clients, {})", trace.all_steps().len(), trace.clients, faults(&trace.faults))
}

pub(super) fn shrink(line: &CommandLine, traces: &[PathBuf], out: &Path, memory: usize) -> Outcome {
    let limits = Limits { memory, ..Limits::default() };
    interrupts(&limits.stop);
    for path in traces {
        let trace = stored::open(line, path)?;
        if let Some(program) = stored::program_of(line, &trace) {
            let limits = overtake_threads::checker::Limits { stop: limits.stop.clone(), ..Default::default() };
            threads::shrink(line, program, &trace, path, out, &limits)?;
            continue;
        }
        let scenario = bounded_as(&line.scenarios, &trace).map_err(Failure::bad_input)?;
        let repair = line.scenarios.iter().find(|s| scenario.repair() == Some(s.name()));
        let shrunk = guarded(|| shrink_now(&scenario, repair, &trace, &limits))
            .map_err(|why| Failure::bad_input(format!("{}: {why}", path.display())))?;
        if limits.stop.load(std::sync::atomic::Ordering::Relaxed) {
            return Ok(Exit::Interrupted);
        }
        let file = out.join(path.file_name().unwrap_or_default());
        files::write(&file, &shrunk.finding.trace.to_string())?;
        say(format!("{} {}", styled(STRONG, size(&shrunk.finding.trace)), path.display()))?;
        field("before", size(&trace))?;
        match shrunk.doubts.is_empty() {
            true => field("minimal", styled(GOOD, "with fewer clients, faults or steps this does not happen"))?,
            false => field("minimal", format!("{} {}", styled(BAD, "perhaps not:"), shrunk.doubts.join("; ")))?,
        }
        explain(&shrunk.world, &shrunk.finding.taken, shrunk.finding.cycle)?;
        field("replay", format!("{} replay {}", line.program, quoted(&file.display().to_string())))?;
    }
    Ok(Exit::AsExpected)
}
