//! Why a search ended in neither a proof nor a counterexample.

use overtake_platform::Diagnostic;
use overtake_platform::advice::{Setting, Source};
use overtake_sim::program::ProgramError;

use super::Verdict;
use super::largest_factor::Factor;
use super::vacuity::Vacuity;
use crate::search::Stopped;

#[derive(Clone, Debug)]
pub(crate) enum Reason {
    /// The search was cut off. `growing` names a node or key whose version rises without bound.
    CutOff {
        limit: Stopped,
        states: usize,
        growing: Option<String>,
        factor: Option<Factor>,
    },
    /// The search for a fair cycle was cut off.
    LivenessCutOff {
        limit: Stopped,
        property: &'static str,
    },
    /// A property is violated, but the search for the shortest path was cut off.
    ShorteningCutOff(Stopped),
    /// The search was complete, but proves less than the scenario claims.
    Vacuous(Vec<Vacuity>),
    /// This many client states were assumed equivalent, which the scenario does not allow.
    UnboundedClientState(usize),
    /// The budget for production code was spent before the bounds were covered.
    OverBudget {
        runs: u64,
        states: usize,
        depth: u16,
        /// The search without late starts and long work was complete.
        has_covered_prompt: bool,
        factor: Factor,
    },
    /// The background workers were not idle within the bounds, so no other client has started.
    WorkersNeverIdle,
    /// The scenario is strict, and holds only within these bounds.
    NotExhaustive(Vec<String>),
    /// A violation disappeared when its state was evaluated again.
    Irreproducible,
    Client(ProgramError),
}

impl Reason {
    pub(super) fn verdict(&self, source: Source) -> Verdict {
        match self {
            Self::CutOff { .. }
            | Self::LivenessCutOff { .. }
            | Self::Vacuous(_)
            | Self::UnboundedClientState(_)
            | Self::OverBudget { .. }
            | Self::WorkersNeverIdle
            | Self::Client(ProgramError::Stopped)
            | Self::NotExhaustive(_) => Verdict::Inconclusive(self.message(source)),
            Self::ShorteningCutOff(_) | Self::Irreproducible | Self::Client(_) => {
                Verdict::NotCheckable(self.message(source))
            }
        }
    }

    pub(crate) fn message(&self, source: Source) -> String {
        let cut_off = |limit, evidence| cut_off(limit, evidence, source);
        let diagnostic = match self {
            Self::CutOff { limit, states, factor: Some(Factor { evidence, help }), .. } => {
                let diagnostic = cut_off(*limit, format!("{states} states were explored; {evidence}"));
                Diagnostic { help: format!("{}; try {help}", diagnostic.help), ..diagnostic }
            }
            Self::CutOff { limit, states, growing: None, .. } => {
                cut_off(*limit, format!("{states} states were explored"))
            }
            Self::CutOff { limit, states, growing: Some(name), .. } => Diagnostic {
                help: format!("bound the loop that writes {name}"),
                ..cut_off(*limit, format!("{states} states were explored; the version of {name} rises without bound"))
            },
            Self::LivenessCutOff { limit, property } => {
                cut_off(*limit, format!("the invariants hold, but the liveness property {property:?} is undecided"))
            }
            Self::ShorteningCutOff(limit) => {
                cut_off(*limit, "a property is violated, but its shortest counterexample was not found".into())
            }
            Self::UnboundedClientState(count) => Diagnostic::new(
                "client memory never repeats",
                format!("a counter or a log keeps growing, so {count} states were assumed equivalent to others"),
                "bound what grows, or accept the assumption with `.memory_may_grow()`",
            ),
            Self::OverBudget { runs, states, depth, has_covered_prompt, factor: Factor { evidence, help } } => {
                let covered = match has_covered_prompt {
                    true => "no violation exists while nobody starts late, work takes no time and no request overtakes",
                    false => "no search was complete",
                };
                let spent = format!("{runs} runs and {states} states did not cover {depth} steps of each client");
                Diagnostic::new(
                    "search stopped: budget spent",
                    format!("{spent}; {covered}\n{evidence}"),
                    format!("lower a bound: {help}"),
                )
            }
            Self::WorkersNeverIdle => Diagnostic::new(
                "background workers are never idle",
                "they keep changing data or marks for as long as they are followed, so no other client has started",
                format!("lower {} below the interval of their heartbeats", source.name(Setting::Time("idle-time"))),
            ),
            Self::NotExhaustive(bounds) => Diagnostic::new(
                "holds only within bounds",
                format!(
                    "no violation was found, but the scenario is strict and the search had these bounds:\n{}",
                    bounds.join("\n")
                ),
                format!(
                    "remove {}, or pass {} to {} and {}",
                    source.name(Setting::Strict),
                    source.pick("`Duration::ZERO`", "0"),
                    source.name(Setting::Time("start-window")),
                    source.name(Setting::Time("longest-work"))
                ),
            ),
            Self::Irreproducible => Diagnostic::new(
                "violation is not reproducible",
                "a property failed in a state, and held when the same state was evaluated again",
                "make each property a pure function of its view; if they all are, please report a bug in Overtake",
            ),
            Self::Vacuous(all) => {
                let messages: Vec<String> = all.iter().map(|vacuity| vacuity.diagnostic(source).to_string()).collect();
                return messages.join("\n");
            }
            Self::Client(error) => return error.message(source),
        };
        diagnostic.to_string()
    }
}

fn cut_off(limit: Stopped, evidence: String, source: Source) -> Diagnostic {
    let raise = |name| format!("raise {}, or lower the bounds", source.limit(name));
    match limit {
        Stopped::Memory => Diagnostic::new("search stopped: memory limit", evidence, raise("memory")),
        Stopped::Time => Diagnostic::new("search stopped: time limit", evidence, raise("time")),
        Stopped::States => {
            Diagnostic::new("search stopped: state limit", evidence, "raise `Limits::states`, or lower the bounds")
        }
        Stopped::Interrupted => Diagnostic::new("search stopped: interrupted", evidence, "run the check again"),
        Stopped::Violation => Diagnostic::new("search stopped: violation", evidence, "fix the violated property first"),
        Stopped::Error => Diagnostic::new(
            "search stopped: behaviour never repeats",
            evidence,
            "bound each loop that increments a counter, backs off further or draws a new id in every iteration",
        ),
    }
}
