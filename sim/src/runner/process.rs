//! Runs clients that are operating-system processes. Their history identifies their state.
//!
//! The driver, which relays between a process and the servers' protocols, is in `overtake-process`. It runs on a parked
//! thread in place of a hosted client's code.

use overtake_platform::Refusal;
use overtake_platform::environment::{EPOCH, Perturbation};

use super::closure::Closure;
use super::hosted::{HostedRunner, seed};
use super::parked::Parked;
use super::{LiveClient, Profile, ProgramError, RunReport, RunRequest, Runner};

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
        let (wall_clock, has_rivals) = ((1000 * EPOCH + 999 + offset) as u64, request.program.has_rivals);
        Self { seed: seed(request), wall_clock, is_shifted: offset != 0, purpose, has_rivals }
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
