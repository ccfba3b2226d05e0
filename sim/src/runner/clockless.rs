//! Runs production code without the shared clock: a timer may fire at any moment, and each run replays a history.
//!
//! No verdict rests on this mode. It replays the traces of releases that had no clock, and serves `odds`, which brings
//! its own.

use overtake_platform::statics::ledger;
use overtake_platform::{sandbox, watchdog};

use super::executor::Execution;
use super::hosted::{HostedRunner, entropy};
use super::{ProgramError, RunReport, RunRequest};
use crate::client::observation::{IDLE_TIMER, Observation, Operation};

/// Those releases did not fire a timer that had no visible effect this many times in a row.
const SILENT_FIRINGS: usize = 3;

pub(super) fn run(runner: &HostedRunner, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
    let learnt = &request.program.learnt;
    let run = || {
        let report = attempt(runner, request);
        // The very first run also draws whatever libraries draw once per process.
        if learnt.begins() { attempt(runner, request) } else { report }
    };
    let report = runner.closure.guarding_captures(request, run, |first, second| first.key != second.key)?;
    if report.usage.random_numbers {
        learnt.note_drawn();
    }
    Ok(report)
}

fn attempt(runner: &HostedRunner, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
    let execute = || {
        let (mut execution, _running) = runner.execution(request);
        let mut report = execution.replay(|ctx| runner.main(ctx))?;
        disable_silent_timer(&mut execution, &mut report)?;
        execution.finish();
        Ok(report)
    };
    let run = || sandbox::run_hosted(request.spec.perturbation, entropy(request), execute);
    let (result, suspects) = ledger::watching(|| watchdog::watched(&request.program.name, run));
    let key = |result: &Result<(Result<RunReport, _>, _), _>| Some(result.as_ref().ok()?.0.as_ref().ok()?.key.clone());
    suspects.into_iter().for_each(|suspects| suspects.settle(|| key(&run()) == key(&result)));
    let (report, usage) = result.map_err(|why| request.refuse(&why))?;
    Ok(RunReport { usage, ..report? })
}

fn disable_silent_timer(execution: &mut Execution<'_>, report: &mut RunReport) -> Result<(), ProgramError> {
    let is_timer = |op: &Operation| matches!(op, Operation::Timer(_));
    let Some(timer) = report.key.ops.iter().position(is_timer) else { return Ok(()) };
    for _ in 0..SILENT_FIRINGS {
        execution.inner.borrow_mut().observe(&Observation::Fire(timer as u8));
        execution.run_until_quiescent()?;
        if execution.report().key.seen() != report.key.seen() {
            return Ok(());
        }
    }
    report.key.ops.iter_mut().filter(|op| is_timer(op)).for_each(|timer| *timer = Operation::Timer(IDLE_TIMER));
    Ok(())
}
