//! Production code on a thread of its own, which is parked between inputs. Extending a history by one observation then
//! costs that observation, and not a replay.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use overtake_platform::sandbox::{self, HostedThread, Sandbox};
use overtake_platform::{environment, watchdog};

use super::closure::Closure;
use super::executor::Execution;
use super::history::History;
use super::hosted::{HostedRunner, entropy};
use super::{Input, Process, ProgramError, RunReport, RunRequest};

type Batch = (Vec<Input>, usize);
type Reports = (Vec<RunReport>, Option<ProgramError>);

pub(super) struct Parked {
    name: Arc<str>,
    /// `None` for the driver of a process, which shares a cache on purpose.
    closure: Option<Closure>,
    /// `None` once the client is told to end.
    inputs: Option<Sender<Batch>>,
    reports: Receiver<Reports>,
    thread: Option<HostedThread>,
}

impl Parked {
    pub fn spawn(runner: &HostedRunner, request: &RunRequest<'_>) -> Result<Self, ProgramError> {
        let ((inputs, batches), (results, reports)) = (channel(), channel());
        let (program, spec, hash_table) = (request.program.clone(), request.spec, request.hash_table.cloned());
        let own_runner = runner.clone();
        let live = move || {
            let request = RunRequest {
                program: &program,
                spec,
                history: &History::default(),
                hash_table: hash_table.as_ref(),
                sandbox: &Sandbox::UNUSED,
                when_quiescent: &|| (),
            };
            environment::set_wall_offset(spec.wall_offset.unwrap_or_default());
            serve(&own_runner, &request, &batches, &results);
        };
        let thread = sandbox::spawn_hosted(spec.perturbation, entropy(request), live);
        Ok(Self {
            name: request.program.name.clone(),
            closure: (!request.program.profile().is_process).then(|| runner.closure.clone()),
            inputs: Some(inputs),
            reports,
            thread: Some(thread.map_err(|refusal| request.refuse(&refusal))?),
        })
    }
}

impl Process for Parked {
    fn feed(&mut self, inputs: Vec<Input>, reports: usize) -> Reports {
        let exchange = || {
            self.inputs.as_ref()?.send((inputs, reports)).ok()?;
            self.reports.recv().ok()
        };
        let (result, has_changed) = match &self.closure {
            Some(closure) => closure.watching_captures(exchange),
            None => (exchange(), false),
        };
        let Some((reports, error)) = result else {
            // Only a panic of the simulator ends the thread early.
            let ended = self.thread.take().and_then(|thread| thread.join().ok());
            ended.and_then(Result::err).expect("the thread has unwound").resume()
        };
        (reports, error.or_else(|| has_changed.then(|| ProgramError::ChangesCaptured { program: (*self.name).into() })))
    }
}

/// Waits for the client's destructors, so that they never run beside another client.
impl Drop for Parked {
    fn drop(&mut self) {
        self.inputs = None;
        watchdog::watched(&self.name, || self.thread.take().map(HostedThread::join));
    }
}

/// The client's thread.
fn serve(runner: &HostedRunner, request: &RunRequest<'_>, batches: &Receiver<Batch>, results: &Sender<Reports>) {
    let (mut execution, running) = runner.execution(request);
    let (learnt, is_process) = (&request.program.learnt, request.program.profile().is_process);
    while let Ok((inputs, wanted)) = sandbox::outside(|| batches.recv()) {
        let mut reports = Vec::new();
        let error = inputs.iter().enumerate().find_map(|(at, input)| {
            let mut handle = || handle(runner, &mut execution, input);
            // A process that never yields can be killed.
            let handled = if is_process { handle() } else { watchdog::watched(&request.program.name, handle) };
            if handled.is_ok() && at + wanted >= inputs.len() {
                reports.push(RunReport { usage: environment::usage(), ..execution.report() });
            }
            handled.err()
        });
        let usage = environment::usage();
        if usage.random_numbers {
            learnt.note_drawn();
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
