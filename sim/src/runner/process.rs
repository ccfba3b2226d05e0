//! Runs clients that are operating-system processes. Their history identifies their state.
//!
//! The driver, which relays between a process and the servers' protocols, is in `overtake-process`. It runs on a parked
//! thread in place of a hosted client's code.

use overtake_platform::Refusal;
use overtake_platform::environment::{EPOCH, Perturbation};

use super::closure::Closure;
use super::hosted::{HostedRunner, first_seed, seed};
use super::parked::Parked;
use super::{LiveClient, Profile, ProgramError, RunReport, RunRequest, Runner};

/// The wall clock of a client that starts at once, in milliseconds since 1970.
const START: i64 = 1000 * EPOCH + 999;
/// By how much the wall clock of a process is set ahead to see whether it matters: 100 days, and an odd time of day.
pub(crate) const WALL_SHIFT: i64 = 100 * 86_400_000 + 45_296_789;

/// The inputs of a process that do not come from the servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ProcessSetup {
    /// Determines its random bytes and its process id.
    pub seed: u64,
    /// Its wall clock at its start, in milliseconds since 1970.
    pub wall_clock: u64,
    /// Whether it starts at another time than the first client, as far as it can tell.
    pub is_shifted: bool,
    /// What the run may share with others.
    pub purpose: Purpose,
    /// Whether the scenario has another client, or another life of this one.
    #[doc(hidden)]
    pub has_rivals: bool,
    /// What its imports see if it takes [`Shortcut::Imports`](super::Shortcut::Imports).
    #[doc(hidden)]
    pub template: Template,
}

/// A process that has run its imports, and whose copies stand for clients with any seed and start time.
///
/// A command has two: one for the search, and one for the runs that verify it. They differ in everything that a copy
/// inherits: process id, hash keys, monotonic clock, and the random bytes and the time that the imports have read. A
/// client that diverges in its verification is started in full from then on. Two templates can agree by chance on one
/// of few values, such as the order of a small set, so a pass lists them among its assumptions.
///
/// A copy's wall clock jumps. It jumps forward from the first template and backward from the second, so both cannot
/// agree on a wrong answer to whether some time has elapsed since the imports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Template {
    /// Determines its random bytes and its process id.
    pub seed: u64,
    /// Its wall clock at its start, in milliseconds since 1970.
    pub wall_clock: u64,
    /// Whether it is the second one.
    pub verifies: bool,
}

impl Template {
    /// Both are also the full starts with which a check without the shortcut begins, and so are never wasted. Each
    /// group has its own seeds, so that two functions need not agree on the order of a set.
    fn new(group: u16, verifies: bool) -> Self {
        let wall_clock = (START + if verifies { WALL_SHIFT } else { 0 }) as u64;
        Self { seed: first_seed(group, verifies), wall_clock, verifies }
    }
}

/// Why a process is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Purpose {
    /// For the search, which may reuse the results of equal runs.
    Search,
    /// To verify a run of the search, whose results must not be reused.
    Verification,
    /// To test for nondeterminism. No result may be reused.
    Repetition,
}

impl ProcessSetup {
    pub(super) fn of(request: &RunRequest<'_>) -> Self {
        let (spec, offset) = (request.spec, request.spec.wall_offset.unwrap_or_default());
        let purpose = match spec.perturbation {
            _ if spec.is_repetition => Purpose::Repetition,
            Perturbation::All { .. } => Purpose::Verification,
            _ => Purpose::Search,
        };
        Self {
            seed: seed(request),
            wall_clock: (START + offset) as u64,
            is_shifted: offset != 0,
            purpose,
            has_rivals: request.program.has_rivals,
            template: Template::new(request.program.group, spec.verifies()),
        }
    }
}

pub(super) struct ProcessRunner(HostedRunner);

impl ProcessRunner {
    pub fn new(driver: Closure) -> Self {
        Self(HostedRunner { closure: driver, runtime: |ctx, driver| driver(ctx) })
    }
}

impl Runner for ProcessRunner {
    fn profile(&self) -> Profile {
        Profile { is_process: true, controls_select: false, shares_statics: false, ..self.0.profile() }
    }

    fn run(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
        // The checker refuses known processes beforehand. This is for a closure that moves to one during a campaign.
        let evidence = "a process runs only under the shared clock, which `odds` and timed hunts do not use";
        Err(request.refuse(&Refusal::unsupported(evidence, "use `check`, `margin`, or `hunt` with another search")))
    }

    fn spawn(&self, request: &RunRequest<'_>) -> Result<Box<dyn LiveClient>, ProgramError> {
        Ok(Box::new(Parked::spawn(&self.0, request, true)?))
    }
}
