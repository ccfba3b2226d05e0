//! Runs production code, with its own runtime and client libraries, on a new thread. Its history identifies its state.
//!
//! The host runtime, which drives tokio and speaks the servers' protocols, is in `overtake-host`.

use std::pin::Pin;
use std::sync::atomic::Ordering;

use overtake_platform::environment::{Entropy, Perturbation};
use overtake_platform::{panics, self_test, watchdog};

use super::closure::Closure;
use super::executor::{Execution, Polling};
use super::{Cost, Identity, Profile, ProgramError, RunReport, RunRequest, Runner};
use crate::client::context::Context;
use crate::client::current::{Running, unique_bytes};
use crate::client::observation::{IDLE_TIMER, Obs, OpView};
use crate::time::Rng;

/// A timer that fires this often without a visible effect counts as a heartbeat.
const HEARTBEATS: usize = 3;

/// The future of a whole program.
pub type Ends = Pin<Box<dyn Future<Output = Result<(), String>>>>;

/// The code of a program, which the host runtime calls.
pub type Code = Box<dyn FnOnce(Context) -> Ends>;

/// A host runtime. Each poll of its future runs the program until it is quiescent.
pub type Machine = fn(Context, Code) -> Ends;

/// Takes the first panic of this thread's production code. tokio does not propagate the panics of its tasks.
pub fn take_panic() -> Option<String> {
    panics::take_hosted()
}

pub(super) struct HostedRunner {
    pub closure: Closure,
    pub runtime: Machine,
}

impl Runner for HostedRunner {
    fn profile(&self) -> Profile {
        Profile {
            identity: Identity::History,
            cost: Cost::Expensive,
            own_clock: true,
            own_randomness: true,
            wire_protocols: true,
            coalesces_wakeups: false,
            controls_select: true,
            unchecked_statics: true,
            captures_logs: true,
        }
    }

    fn run(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
        self_test::for_hosted().map_err(|refusal| request.refuse(&refusal))?;
        let learnt = &request.program.learnt;
        let run = || {
            let report = self.attempt(request);
            // The very first run also draws whatever libraries draw once per process.
            if learnt.begins() { self.attempt(request) } else { report }
        };
        let report = self.closure.guarding_captures(request, run, |first, second| first.key != second.key)?;
        if report.usage.random_numbers {
            learnt.note_drawn();
        }
        Ok(report)
    }
}

impl HostedRunner {
    fn attempt(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
        let (seed, draws) = (seed(request), request.program.learnt.draws());
        let id = (!draws).then_some(unique_bytes as fn() -> _);
        let entropy = Entropy { id, fill, seed, hash_seed: if draws { seed } else { 0 } };
        let run = || request.sandbox.run_hosted(request.spec.perturbation, entropy, || self.execute(request, seed));
        let (report, usage) = watchdog::watched(&request.program.name, run).map_err(|why| request.refuse(&why))?;
        Ok(RunReport { usage, ..report? })
    }

    fn execute(&self, request: &RunRequest<'_>, seed: u64) -> Result<RunReport, ProgramError> {
        let mut execution = Execution::new(request, Polling::Always, Identity::History);
        execution.inner.borrow_mut().learnt = Some(request.program.learnt.clone());
        execution.inner.borrow_mut().numbers = seed;
        let _running = Running::new(execution.inner.clone());
        let mut report = execution.replay(|ctx| {
            let closure = self.closure.clone();
            let main = (self.runtime)(ctx, Box::new(move |ctx| closure.call(ctx)));
            Box::pin(async move { Some(main.await) })
        })?;
        mark_heartbeats(&mut execution, &mut report)?;
        execution.finish();
        Ok(report)
    }
}

/// Fires the client's timer a few times. If nothing visible happens, the search does not need to fire it.
fn mark_heartbeats(execution: &mut Execution<'_>, report: &mut RunReport) -> Result<(), ProgramError> {
    let is_timer = |op: &OpView| matches!(op, OpView::Timer(_));
    let Some(timer) = report.key.ops.iter().position(is_timer) else { return Ok(()) };
    for _ in 0..HEARTBEATS {
        execution.inner.borrow_mut().observe(&Obs::Fire(timer as u8));
        execution.run_until_quiescent()?;
        if execution.report().key.seen() != report.key.seen() {
            return Ok(());
        }
    }
    report.key.ops.iter_mut().filter(|op| is_timer(op)).for_each(|timer| *timer = OpView::Timer(IDLE_TIMER));
    Ok(())
}

/// A perturbed run gets other random numbers, unless the program is already known to depend on them.
fn seed(request: &RunRequest<'_>) -> u64 {
    let (learnt, spec) = (&request.program.learnt, request.spec);
    let perturbed = match spec.perturbation {
        Perturbation::All { variant, .. } if !learnt.draws() => u64::from(variant) + 1,
        _ => 0,
    };
    perturbed << 48 | learnt.stream.load(Ordering::Relaxed) << 32 | u64::from(spec.program) << 8 | u64::from(spec.born)
}

fn fill(seed: u64, bytes: &mut [u8]) -> u64 {
    let mut rng = Rng::new(seed);
    let next_seed = rng.next_u64();
    bytes.fill_with(|| rng.next_u64() as u8);
    next_seed
}
