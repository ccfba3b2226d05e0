//! Production code on a thread of its own, which is parked between inputs. Extending a history by one observation then
//! costs that observation, and not a replay.

use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};

use overtake_platform::sandbox::{self, HostedThread, Sandbox};
use overtake_platform::statics::ledger;
use overtake_platform::{Refusal, environment, watchdog};

use super::executor::Execution;
use super::history::History;
use super::hosted::{HostedRunner, entropy};
use super::{Allowance, Input, LiveClient, Program, ProgramError, RunReport, RunRequest, RunSpec};
use overtake_stores::HashTable;

type Batch = (Vec<Input>, usize);
type Reports = (Vec<RunReport>, Option<ProgramError>);

/// What is needed to start the client.
struct Origin {
    runner: HostedRunner,
    program: Program,
    spec: RunSpec,
    hash_table: Option<Arc<HashTable>>,
    allowance: Allowance,
    /// The thread is the driver of a process. It shares a cache on purpose, and can kill a client that never yields.
    is_process: bool,
}

impl Origin {
    fn with_request<T>(&self, code: impl FnOnce(&RunRequest<'_>) -> T) -> T {
        code(&RunRequest {
            program: &self.program,
            spec: self.spec,
            history: &History::default(),
            hash_table: self.hash_table.as_ref(),
            sandbox: &Sandbox::UNUSED,
            allowance: &self.allowance,
            when_quiescent: &|| (),
        })
    }
}

pub(super) struct Parked {
    origin: Arc<Origin>,
    /// The inputs of a hosted client so far.
    received: Vec<Input>,
    /// `None` once the client is told to end.
    inputs: Option<Sender<Batch>>,
    reports: Receiver<Reports>,
    /// Counts the inputs that the thread has handled.
    progress: Arc<AtomicU64>,
    thread: Option<HostedThread>,
}

impl Parked {
    pub fn spawn(runner: &HostedRunner, request: &RunRequest<'_>, is_process: bool) -> Result<Self, ProgramError> {
        let (program, spec, hash_table) = (request.program.clone(), request.spec, request.hash_table.cloned());
        let allowance = request.allowance.clone();
        let origin = Origin { runner: runner.clone(), program, spec, hash_table, allowance, is_process };
        Self::start(Arc::new(origin)).map_err(|refusal| request.refuse(&refusal))
    }

    fn start(origin: Arc<Origin>) -> Result<Self, Refusal> {
        let ((inputs, batches), (results, reports)) = (channel(), channel());
        let progress = Arc::new(AtomicU64::new(0));
        let live = {
            let (origin, progress) = (origin.clone(), progress.clone());
            move || {
                environment::set_wall_offset(origin.spec.wall_offset.unwrap_or_default());
                let run =
                    || origin.with_request(|request| serve(&origin.runner, request, &batches, &results, &progress));
                origin.allowance.clone().around(run);
            }
        };
        let thread = sandbox::spawn_hosted(origin.spec.perturbation, origin.with_request(entropy), live)?;
        Ok(Self { origin, received: Vec::new(), inputs: Some(inputs), reports, progress, thread: Some(thread) })
    }

    fn receive(&self) -> Result<Reports, RecvTimeoutError> {
        match self.origin.is_process {
            true => self.reports.recv().map_err(|_| RecvTimeoutError::Disconnected),
            false => watchdog::receive(&self.reports, &self.progress),
        }
    }

    fn exchange(&mut self, batch: Batch) -> Reports {
        self.inputs.iter().zip([batch]).for_each(|(inputs, batch)| _ = inputs.send(batch));
        match self.receive() {
            Ok(reports) => reports,
            Err(RecvTimeoutError::Timeout) => {
                // Nothing can stop the thread, so it is left behind.
                self.thread = None;
                let last = self.received.last().and_then(|input| input.obs.as_ref());
                let observation = last.map_or_else(|| "its start".into(), ToString::to_string);
                (Vec::new(), Some(ProgramError::NeverRests { program: self.origin.program.name().into(), observation }))
            }
            // Only a panic of the simulator ends the thread early.
            Err(RecvTimeoutError::Disconnected) => {
                let ended = self.thread.take().and_then(|thread| thread.join().ok());
                ended.and_then(Result::err).expect("the thread has unwound").resume()
            }
        }
    }

    /// Another client that has got all the inputs so far, with its last report.
    fn twin(&self) -> Option<(Self, Reports)> {
        let mut twin = Self::start(self.origin.clone()).ok()?;
        let reports = twin.exchange((self.received.clone(), 1));
        Some((twin, reports))
    }

    /// Runs the client's destructors. Returns whether they have finished.
    fn end(&mut self) -> bool {
        let Some(thread) = self.thread.take() else { return false };
        self.inputs = None;
        !matches!(self.receive(), Err(RecvTimeoutError::Timeout)) && thread.join().is_ok()
    }
}

/// Whether two runs have stopped in the same way.
fn are_alike((first, first_error): &Reports, (second, second_error): &Reports) -> bool {
    match (first_error, first.last().zip(second.last())) {
        (None, Some((first, second))) => first.key == second.key,
        _ => first_error == second_error,
    }
}

impl LiveClient for Parked {
    fn feed(&mut self, inputs: Vec<Input>, reports: usize) -> Reports {
        let origin = self.origin.clone();
        if origin.is_process {
            return self.exchange((inputs, reports));
        }
        self.received.extend_from_slice(&inputs);
        let changes_captures = origin.runner.closure.watch_captures();
        let (result, suspects) = ledger::watching(|| self.exchange((inputs, reports)));
        if let Some(suspects) = suspects.filter(|_| self.thread.is_some()) {
            // The twin's destructors could undo what it has written.
            suspects.settle(|| self.twin().map(ManuallyDrop::new).is_some_and(|twin| are_alike(&result, &twin.1)));
        }
        let has_changed = self.thread.is_some() && changes_captures(&|| _ = self.twin().map(ManuallyDrop::new));
        let changed = has_changed.then(|| ProgramError::ChangesCaptured { program: origin.program.name().into() });
        (result.0, changed.or(result.1))
    }
}

/// Waits for the client's destructors, so that they never run beside another client.
impl Drop for Parked {
    fn drop(&mut self) {
        if self.origin.is_process {
            self.end();
        } else if let (true, Some(suspects)) = ledger::watching(|| self.end()) {
            suspects.settle(|| self.twin().is_some_and(|(mut twin, (_, error))| twin.end() && error.is_none()));
        }
    }
}

/// The client's thread.
fn serve(
    runner: &HostedRunner,
    request: &RunRequest<'_>,
    batches: &Receiver<Batch>,
    results: &Sender<Reports>,
    progress: &AtomicU64,
) {
    let (mut execution, running) = runner.execution(request);
    let learnt = &request.program.learnt;
    while let Ok((inputs, wanted)) = sandbox::outside(|| batches.recv()) {
        let mut reports = Vec::new();
        let error = inputs.iter().enumerate().find_map(|(at, input)| {
            let handled = handle(runner, &mut execution, input);
            progress.fetch_add(1, Ordering::Relaxed);
            if handled.is_ok() && at + wanted >= inputs.len() {
                reports.push(RunReport { usage: environment::usage(), ..execution.report() });
            }
            handled.err()
        });
        let usage = environment::usage();
        if usage.random_numbers {
            learnt.note_drawn();
        }
        if usage.random_keys {
            learnt.note_drawn_keys();
        }
        if usage.wall_clock {
            learnt.learn_wall_clock();
        }
        if sandbox::outside(|| results.send((reports, error)).is_err()) {
            break;
        }
    }
    drop(execution);
    drop(running);
}

fn handle(runner: &HostedRunner, execution: &mut Execution<'_>, input: &Input) -> Result<(), ProgramError> {
    execution.inner.borrow_mut().prepare(input);
    match &input.obs {
        None => execution.start(|ctx| runner.main(ctx)),
        Some(obs) => execution.deliver(obs).and_then(|()| execution.react()),
    }
}
