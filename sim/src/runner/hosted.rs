//! Runs production code, with its own runtime and client libraries, on a new thread. Its history identifies its state.
//!
//! The host runtime, which drives tokio and speaks the servers' protocols, is in `overtake-host`.

use std::pin::Pin;
use std::sync::atomic::Ordering;

use overtake_platform::environment::{Entropy, Perturbation};
use overtake_platform::seeds::extremes::{Extreme, SEEDS};
use overtake_platform::{panics, self_test};

use super::closure::Closure;
use super::executor::{Execution, Polling};
use super::parked::Parked;
use super::{
    Cost, Identity, LiveClient, ProcessSetup, Profile, ProgramError, RunReport, RunRequest, Runner, Shortcut,
    Shortcuts, clockless,
};
use crate::client::context::Context;
use crate::client::current::{Running, unique_bytes};
use crate::client::operations;
use crate::time::Rng;

/// The streams, and variants of a perturbation, in which a client's first random number is extreme.
pub(crate) const LOW_STREAM: u64 = 100;
pub(crate) const HIGH_STREAM: u64 = 101;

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

#[derive(Clone)]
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
            shared_clock: true,
            own_randomness: true,
            wire_protocols: true,
            coalesces_wakeups: false,
            controls_select: true,
            shares_statics: true,
            captures_logs: true,
            is_process: false,
        }
    }

    fn run(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
        self_test::for_hosted().map_err(|refusal| request.refuse(&refusal))?;
        clockless::run(self, request)
    }

    fn spawn(&self, request: &RunRequest<'_>) -> Result<Box<dyn LiveClient>, ProgramError> {
        self_test::for_hosted().map_err(|refusal| request.refuse(&refusal))?;
        Ok(Box::new(Parked::spawn(self, request, false)?))
    }
}

impl HostedRunner {
    /// Prepares a run on the client's thread.
    pub fn execution<'a>(&self, request: &'a RunRequest<'a>) -> (Execution<'a>, Running) {
        let execution = Execution::new(request, Polling::Always, Identity::History);
        execution.inner.borrow_mut().learnt = Some(request.program.learnt.clone());
        execution.inner.borrow_mut().numbers = seed(request);
        execution.inner.borrow_mut().process = request.program.profile().is_process.then(|| ProcessSetup::of(request));
        execution.inner.borrow_mut().reports_origins = request.program.reports_origins;
        execution.inner.borrow_mut().shortcuts = shortcuts(request);
        let running = Running::new(execution.inner.clone());
        (execution, running)
    }

    /// The main task: the client's closure on its host runtime.
    pub fn main(&self, ctx: Context) -> Pin<Box<operations::Code>> {
        let closure = self.closure.clone();
        let main = (self.runtime)(ctx, Box::new(move |ctx| closure.call(ctx)));
        Box::pin(async move { Some(main.await) })
    }
}

/// The shortcuts that a run may take. A run that verifies another has all of its finalisers.
fn shortcuts(request: &RunRequest<'_>) -> Shortcuts {
    let allowed = request.program.shortcuts.without(request.program.learnt.refuted.get());
    if request.spec.verifies() { allowed.without(Shortcuts::NONE.with(Shortcut::Finalisers)) } else { allowed }
}

/// The random bytes of a run.
pub(super) fn entropy(request: &RunRequest<'_>) -> Entropy {
    let (learnt, spec) = (&request.program.learnt, request.spec);
    let (seed, draws) = (seed(request), learnt.draws());
    let stream = match spec.perturbation {
        Perturbation::All { variant, .. } if !draws => variant.into(),
        _ => learnt.stream.load(Ordering::Relaxed),
    };
    let index = usize::from(spec.program);
    let is_extreme = matches!(stream, LOW_STREAM | HIGH_STREAM) && index < SEEDS && spec.born == 1;
    Entropy {
        id: (!draws).then_some(unique_bytes as fn() -> _),
        fill,
        seed,
        hash_seed: if draws { seed } else { 0 },
        extreme: is_extreme.then_some(Extreme { is_high: stream == HIGH_STREAM, index }),
    }
}

/// A perturbed run gets other random numbers, unless the program is already known to depend on them.
pub(super) fn seed(request: &RunRequest<'_>) -> u64 {
    let (learnt, spec) = (&request.program.learnt, request.spec);
    let perturbed = match spec.perturbation {
        Perturbation::All { variant, .. } if !learnt.draws() => u64::from(variant) + 1,
        _ => 0,
    };
    pack_seed(perturbed, learnt.stream.load(Ordering::Relaxed), spec.program, spec.born)
}

/// The seed of a program's first run in a check, or that of its first perturbed run.
pub(super) fn first_seed(program: u16, is_perturbed: bool) -> u64 {
    pack_seed(is_perturbed.into(), 0, program, 1)
}

fn pack_seed(perturbed: u64, stream: u64, program: u16, born: u8) -> u64 {
    perturbed << 48 | stream << 32 | u64::from(program) << 8 | u64::from(born)
}

fn fill(seed: u64, bytes: &mut [u8]) -> u64 {
    let mut rng = Rng::new(seed);
    let next_seed = rng.next_u64();
    bytes.fill_with(|| rng.next_u64() as u8);
    next_seed
}
