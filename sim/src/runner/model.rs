//! Runs a model: client code written against the `Context`. A snapshot of its heap identifies its state.

use std::future::poll_fn;
use std::task::ready;

use overtake_platform::refusal::Cause;
use overtake_platform::seeds::futures_select;
use overtake_platform::{Refusal, io, panics, sandbox, self_test, watchdog};

use super::closure::Closure;
use super::executor::{Execution, Polling};
use super::{Identity, Profile, ProgramError, RunReport, RunRequest, Runner};
use crate::client::context::Orders;

pub(super) struct ModelRunner(pub Closure);

/// The result of running a history.
struct Attempt {
    report: RunReport,
    /// The report of an earlier attempt that went too deep into the stack. Only that one may have been the very first.
    discarded: Option<RunReport>,
    keeps_a_file_open: bool,
}

impl Runner for ModelRunner {
    fn profile(&self) -> Profile {
        let controls_select = futures_select::can_pin();
        Profile { identity: Identity::Snapshot, coalesces_wakeups: true, controls_select, ..Profile::BASIC }
    }

    fn run(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
        self_test::for_models().map_err(|refusal| request.refuse(&refusal))?;
        let Attempt { report, discarded, keeps_a_file_open } = self.0.guarding_captures(
            request,
            || self.attempt(request),
            |first, second| first.discarded.as_ref().unwrap_or(&first.report).key != second.report.key,
        )?;
        if keeps_a_file_open {
            return Err(request.refuse(&Refusal::new(
                Cause::Unsupported,
                "client keeps a file open",
                "a file, pipe or socket stays open across an await, and its contents are not part of the state",
                "close it before the await, or use an in-memory channel",
            )));
        }
        match discarded.filter(|first| first.seen() != report.seen()) {
            None => Ok(report),
            Some(first) => Err(ProgramError::NotDeterministic {
                program: request.program.name().into(),
                observation: request.history.describe_last(),
                first: first.key.describe(),
                second: report.key.describe(),
            }),
        }
    }
}

impl ModelRunner {
    fn attempt(&self, request: &RunRequest<'_>) -> Result<Attempt, ProgramError> {
        let mut discarded = None;
        // An error must outlive the run's heap.
        let execute = || self.execute(request).map_err(|error| sandbox::outside(|| error.clone()));
        let RunRequest { sandbox, spec, .. } = request;
        let run = || {
            if !spec.takes_snapshot() {
                return sandbox.run_uninspected(spec.perturbation, execute);
            }
            sandbox.run(spec.perturbation, execute, |result| {
                discarded = discarded.take().or(result.ok().map(|(report, _)| report));
            })
        };
        let (result, usage) = panics::silenced(|| watchdog::watched(&request.program.name, run));
        let (report, keeps_a_file_open) = result?;
        Ok(Attempt { report: RunReport { usage, ..report }, discarded, keeps_a_file_open })
    }

    /// Also returns whether the client keeps a file open.
    fn execute(&self, request: &RunRequest<'_>) -> Result<(RunReport, bool), ProgramError> {
        let mut execution = Execution::new(request, Polling::WhenWoken, Identity::Snapshot);
        let report = execution.replay(|ctx| {
            let mut main = self.0.call(ctx.clone());
            let mut orders = Orders::new(ctx);
            Box::pin(poll_fn(move |cx| {
                ready!(orders.poll(cx));
                main.as_mut().poll(cx).map(Some)
            }))
        })?;
        // A descriptor that is closed together with the client was the client's.
        Ok((report, io::closes_older_descriptor(|| execution.finish())))
    }
}
