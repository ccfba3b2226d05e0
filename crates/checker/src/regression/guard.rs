//! The rule of a regression test, shared by scenarios, thread programs and the command line.

use std::io::Write as _;
use std::time::Instant;

use overtake_sim::world::{Budget, Fault, Ticks};

use super::is_over;
use crate::check::{Options, Verdict, check};
use crate::finding::stored::{
    Replay, Replayed, Run, bounded_as, property, replay_in, scenario_of, translate, with_clients,
};
use crate::finding::trace::{Trace, excerpt};
use crate::output::escape::terminal;
use crate::plan::support::Feature;
use crate::scenario::{Expected, Scenario};

/// The result of a trace as a regression test.
#[derive(Debug)]
pub enum Guarded {
    /// The scenario expects the violation, and the trace shows it.
    Reproduced,
    /// The scenario expects the violation and the trace does not show it, or the trace cannot be run at all.
    NotReproduced,
    /// The scenario should hold, and the trace shows a violation.
    StillBreaks,
    /// The scenario should hold and the trace shows nothing, so a search has decided.
    Searched(Box<Search>),
}

/// The search that replaces a trace.
#[derive(Debug)]
pub struct Search {
    /// The bounds of the search.
    pub bounds: String,
    /// For a pass that is not exhaustive, the further bounds within which it holds.
    pub within: Vec<String>,
    /// Its verdict.
    pub verdict: Verdict<Trace>,
}

impl Guarded {
    /// Judges a replay, and calls `search` if the replay alone does not decide.
    ///
    /// # Errors
    /// The error of `search`.
    pub fn judge<R>(
        replay: &Replay<R>,
        expected: &Expected,
        search: impl FnOnce() -> Result<Search, String>,
    ) -> Result<Self, String> {
        if expected.is_violated(&replay.trace.violates) {
            return Ok(if replay.reproduced { Self::Reproduced } else { Self::NotReproduced });
        }
        Ok(match replay.outcome {
            Replayed::NotCheckable(_) => Self::NotReproduced,
            Replayed::Violates(_) | Replayed::ForAnotherReason(..) => Self::StillBreaks,
            Replayed::ViolatesNothing(_) | Replayed::Stale(_) => {
                let failed = |why| format!("{}, and the scenario cannot be searched: {why}", replay.summary());
                Self::Searched(Box::new(search().map_err(failed)?))
            }
        })
    }

    /// Explains the result.
    pub fn message<R>(&self, replay: &Replay<R>) -> String {
        let summary = replay.summary();
        match self {
            Self::Reproduced => excerpt(replay.reason()),
            Self::NotReproduced => summary,
            Self::StillBreaks => format!("{:?} still breaks: {}", replay.trace.scenario, excerpt(replay.reason())),
            Self::Searched(search) => {
                let result = match &search.verdict {
                    Verdict::Proved if search.within.is_empty() => "proved".into(),
                    Verdict::Proved => format!("holds within: {}", search.within.join("; ")),
                    Verdict::Falsified(found) => {
                        format!("it still breaks {:?}: {}", found.violates, excerpt(&found.because))
                    }
                    Verdict::Inconclusive(why) => format!("inconclusive: {why}"),
                    Verdict::NotCheckable(why) => format!("not checkable: {why}"),
                };
                format!("{summary}; searched {:?} ({}) instead: {result}", replay.trace.scenario, search.bounds)
            }
        }
    }

    /// The result for use in a test.
    ///
    /// # Errors
    /// If the test fails.
    pub fn into_test_result<R>(self, replay: &Replay<R>) -> Result<(), String> {
        let message = terminal(&self.message(replay));
        match self {
            Self::Reproduced => Ok(()),
            Self::NotReproduced | Self::StillBreaks => Err(message),
            Self::Searched(search) => match search.verdict {
                Verdict::Proved => {
                    // The test harness would swallow `eprintln!` in a test that passes.
                    let _ = writeln!(std::io::stderr(), "overtake: {message}");
                    Ok(())
                }
                Verdict::Falsified(found) => {
                    Err(format!("{message}\nhelp: replace the trace by this one\n\n{}", terminal(&found.to_string())))
                }
                Verdict::Inconclusive(_) | Verdict::NotCheckable(_) => Err(message),
            },
        }
    }
}

/// Judges the replay of a scenario's trace.
///
/// # Errors
/// If a search is needed and cannot start.
pub fn judge_scenario(scenarios: &[Scenario], replay: &Replay<Run>, options: &Options) -> Result<Guarded, String> {
    let declared = scenario_of(scenarios, &replay.trace)?;
    declared.require(Feature::Guard)?;
    Guarded::judge(replay, declared.expected(), || search(&declared, &replay.trace, options))
}

fn search(declared: &Scenario, trace: &Trace, options: &Options) -> Result<Search, String> {
    let start = Instant::now();
    let remaining = || Options { limits: options.limits.since(start), ..options.clone() };
    let expects_violation = matches!(declared.expected(), Expected::Falsified(_));
    let declared = without_expected_violation(declared, trace)?;
    let has_bounds = trace.clients > 0 || !trace.faults.is_empty();
    let mut scenario = if has_bounds { bounded_as(std::slice::from_ref(&declared), trace)? } else { declared.clone() };
    // A check finds out by itself whether it needs the ticks of the trace.
    scenario = scenario.with_ticks(Ticks::Never);
    // A scenario that expects another violation promises nothing within its own budget.
    if trace.faults.is_empty() || !expects_violation {
        let budget = union(scenario.budget(), declared.budget());
        scenario = scenario.with_budget(budget);
    }
    let allowed = scenario.budget();
    while let Some(wider) = with_missing_fault(&scenario, trace, || is_over(&options.limits, start)) {
        scenario = wider;
    }
    let note = if scenario.budget() == allowed { "" } else { "; the steps need more faults than `faults:` allows" };
    let budget = union(scenario.budget(), declared.budget());
    let mut checked = check(&scenario, &remaining())?;
    // The bounds of a shrunk trace may be too small for anything but a vacuous result, such as a lock with one client.
    if matches!(checked.verdict, Verdict::Inconclusive(_)) && checked.seen.stopped.is_none() {
        let clients = scenario.size().max(declared.size());
        if (clients, budget) != (scenario.size(), scenario.budget()) {
            scenario = with_clients(declared.with_budget(budget), clients)?;
            checked = check(&scenario, &remaining())?;
        }
    }
    let within = checked.coverage.filter(|it| !it.is_exhaustive).map(|it| it.lines().to_vec()).unwrap_or_default();
    let verdict = match checked.verdict {
        Verdict::Proved => Verdict::Proved,
        Verdict::Falsified(mut findings) => {
            let same = findings.iter().position(|finding| finding.property == trace.violates);
            Verdict::Falsified(findings.swap_remove(same.unwrap_or(0)).trace)
        }
        Verdict::Inconclusive(why) => Verdict::Inconclusive(why),
        Verdict::NotCheckable(why) => Verdict::NotCheckable(why),
    };
    Ok(Search { bounds: format!("{}{note}", scenario.bounds()), within, verdict })
}

/// How far the replay of a trace gets, in ascending order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Progress {
    StaleAt(usize),
    Complete,
    Reproduced,
}

fn progress(scenario: &Scenario, trace: &Trace) -> Option<Progress> {
    match replay_in(scenario, &translate(scenario, trace)).ok()?.outcome {
        Replayed::NotCheckable(_) => None,
        Replayed::Stale(stale) => Some(Progress::StaleAt(stale.number)),
        Replayed::ViolatesNothing(_) => Some(Progress::Complete),
        Replayed::Violates(_) | Replayed::ForAnotherReason(..) => Some(Progress::Reproduced),
    }
}

/// The scenario with the one additional fault that takes a stale trace furthest, if any takes it further.
fn with_missing_fault(scenario: &Scenario, trace: &Trace, is_over: impl Fn() -> bool) -> Option<Scenario> {
    // The search that follows has the same limits, so giving up here cannot lead to a pass.
    let progress = |scenario: &Scenario, trace| if is_over() { None } else { progress(scenario, trace) };
    let mut furthest = progress(scenario, trace).filter(|reached| *reached < Progress::Complete)?;
    let (budget, mut best) = (scenario.budget(), None);
    for fault in Fault::ALL {
        if budget.get(fault) >= Budget::MOST || scenario.cannot_strike(fault).is_some() {
            continue;
        }
        let wider = scenario.clone().with_budget(budget.with(fault, budget.get(fault) + 1));
        if let Some(reached) = progress(&wider, trace).filter(|reached| *reached > furthest) {
            furthest = reached;
            best = Some(wider);
        }
    }
    best
}

/// A scenario that is known to violate another property must keep all the rest.
fn without_expected_violation(scenario: &Scenario, trace: &Trace) -> Result<Scenario, String> {
    let Expected::Falsified(expected) = *scenario.expected() else { return Ok(scenario.clone()) };
    let guarded = property(scenario, &trace.violates)?;
    let others = scenario.all_properties().iter().filter(|it| it.name != expected && !std::ptr::eq(*it, guarded));
    Ok(scenario.with_only(guarded).properties(others.cloned()))
}

fn union(left: Budget, right: Budget) -> Budget {
    right.iter().fold(left, |all, (fault, count)| all.with(fault, count.max(left.get(fault))))
}
