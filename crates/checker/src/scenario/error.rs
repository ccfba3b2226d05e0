//! The mistakes that make a scenario invalid, and the message of each.

use std::fmt;

use overtake_platform::Diagnostic;
use overtake_platform::advice::{Setting, Source};
use overtake_sim::world::{Budget, MOST_CLIENTS};

use super::MOST_SERVERS;
use crate::plan::support::Unsupported;

/// Why a scenario is refused before any client runs.
#[derive(Clone, Debug)]
pub(crate) struct ScenarioError {
    pub(super) scenario: String,
    pub(super) source: Source,
    pub(super) mistake: Mistake,
}

#[derive(Clone, Debug)]
pub(super) enum Mistake {
    /// The method `modifier` was called before the method `target`, whose result it changes.
    NothingToModify {
        modifier: &'static str,
        target: &'static str,
    },
    ClientCount(usize),
    /// The number of servers passed to `method` is not between 1 and `max`.
    ServerCount {
        method: &'static str,
        count: usize,
        max: usize,
    },
    AttachedToMissingServer(u8),
    MalformedPath(String),
    DuplicateNode(String),
    MissingParent {
        path: String,
        parent: String,
    },
    TooManyFaults {
        faults: &'static str,
        count: u8,
    },
    ImpossibleFault {
        faults: &'static str,
        lack: Lack,
    },
    TimeTooLong(&'static str),
    OnlyBackground,
    ZeroIdleTime,
    IdleTimeWithoutWorkers,
    /// Odds and timed hunts draw their own times, and have no step in which workers stop.
    BackgroundWithOwnTimes,
    /// The scenario states this bound on time, and a timed hunt would ignore it.
    BoundInTimedHunt(Setting),
    Unsupported(Unsupported),
    /// What the setup program has done, as the predicate of a sentence.
    SetupFailed(String),
    /// Why the setup program cannot be checked, as a whole message with its own help.
    SetupRefused(String),
    NoProperty,
    InapplicableProperty {
        property: &'static str,
        lack: Lack,
    },
}

/// Something that a fault or a property needs and the scenario does not have.
#[derive(Clone, Debug)]
pub(super) struct Lack {
    pub evidence: &'static str,
    pub help: String,
}

impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, source) = (&self.scenario, self.source);
        let invalid =
            |evidence: &str, help: &str| Diagnostic::new("invalid scenario", format!("{name:?} {evidence}"), help);
        let diagnostic = match &self.mistake {
            Mistake::NothingToModify { modifier, target } => invalid(
                &format!("calls `.{modifier}` before it has anything to apply it to"),
                &format!("move `.{modifier}` directly after the `.{target}(…)` that it is meant for"),
            ),
            Mistake::ClientCount(0) => {
                invalid("has 0 clients", &format!("add some with {}", source.set(Setting::Clients, 2)))
            }
            Mistake::ClientCount(count) => invalid(
                &format!("has {count} clients, and the maximum is {MOST_CLIENTS}"),
                "use fewer clients, starting with 2 or 3",
            ),
            Mistake::ServerCount { method, count, max } => {
                let setting = source.name(Setting::ServerCount(method));
                invalid(&format!("has {count} servers"), &format!("pass 1 to {max} to {setting}"))
            }
            Mistake::AttachedToMissingServer(server) => invalid(
                &format!("attaches a client to server {server}, which does not exist; servers are numbered from 0"),
                &match usize::from(*server) + 1 {
                    needed @ ..=MOST_SERVERS => format!("add `.servers({needed})`"),
                    _ => "use `.attached_to(0)` for the leader, or the number of a follower".into(),
                },
            ),
            Mistake::MalformedPath(path) => invalid(
                &format!("declares the node {path:?}, which is not a valid path"),
                "write a single `/` before each name and none at the end, as in \"/app/lock\"",
            ),
            Mistake::DuplicateNode(path) => {
                invalid(&format!("declares the node {path:?}, which exists already"), "remove that declaration")
            }
            Mistake::MissingParent { path, parent } => {
                invalid(&format!("declares the node {path:?} without its parent"), &format!("add `.node({parent:?})`"))
            }
            Mistake::TooManyFaults { faults, count } => invalid(
                &format!("allows {count} {faults}, and the maximum is {}", Budget::MOST),
                &format!("allow fewer, starting with {}", source.set(Setting::Fault(faults), 1)),
            ),
            Mistake::TimeTooLong(method) => {
                let setting = source.name(Setting::Time(method));
                invalid(&format!("passes more than a year to {setting}"), "pass a shorter time")
            }
            Mistake::OnlyBackground => {
                invalid("has only background workers", "add a client that gives them work, such as a request")
            }
            Mistake::ZeroIdleTime => invalid(
                &format!("passes 0 to {}", source.name(Setting::Time("idle_time"))),
                "pass a time that exceeds the interval at which the workers poll",
            ),
            Mistake::IdleTimeWithoutWorkers => invalid(
                &format!("states {}, but has no background worker", source.name(Setting::Time("idle_time"))),
                &format!("declare one with {}", source.name(Setting::Time("background"))),
            ),
            Mistake::BackgroundWithOwnTimes => invalid(
                "has background workers, which a simulation that draws its own times cannot start and stop",
                "let the workers end by themselves, or use an exhaustive check or a random hunt",
            ),
            Mistake::BoundInTimedHunt(bound) => {
                // The bound of a built-in scenario usually comes from a flag.
                let bound = if source == Source::Rust { Source::Flags } else { source }.name(*bound);
                let random = if source == Source::Library { "`Strategy::Random`" } else { "`--search random`" };
                Diagnostic::new(
                    "invalid scenario",
                    format!("a timed hunt draws its own times, and cannot keep the bound {bound}"),
                    format!("remove the bound, or use {random}"),
                )
            }
            Mistake::Unsupported(unsupported) => unsupported.diagnostic(name, source),
            Mistake::SetupFailed(evidence) => Diagnostic::new(
                "setup failed",
                format!("the setup of {name:?} {evidence}"),
                "make the setup succeed on its own: it runs before any client, on the data that the scenario declares",
            ),
            Mistake::SetupRefused(message) => return write!(f, "{message}\n  note: in the setup of {name:?}"),
            Mistake::NoProperty => {
                invalid("has no property to check", "add one with `.property(…)`, `.always(…)` or `.at_rest(…)`")
            }
            Mistake::ImpossibleFault { faults, lack } => Diagnostic::new(
                "fault cannot occur",
                format!("{name:?} allows {faults}, but {}", lack.evidence),
                format!("remove the fault from the bounds, or {}", lack.help),
            ),
            Mistake::InapplicableProperty { property, lack } => Diagnostic::new(
                "property does not apply",
                format!("{property:?} cannot be checked in {name:?}: the property needs {}", lack.evidence),
                &lack.help,
            ),
        };
        diagnostic.fmt(f)
    }
}
