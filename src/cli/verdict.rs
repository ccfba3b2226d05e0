//! Prints a verdict: first what was covered, and then the bounds and assumptions that it rests on.

use overtake_checker::{Coverage, Expected, Tested};

use super::exit::{Exit, Outcome};
use super::result::ScenarioResult;
use super::scenario_source::{SOURCE, Source};
use super::screen::{BAD, BUG, GOOD, STRONG, field, paragraph, say, styled};
use super::warnings;

/// Prints the verdict, the scenario and its bounds. It omits the number of states, which depends on the compiler.
pub(super) fn lead(result: &ScenarioResult, about: &str) -> Outcome<()> {
    let style = match result.verdict_exit {
        Exit::AsExpected => GOOD,
        Exit::Falsified => BUG,
        _ => BAD,
    };
    // The first line counts only the higher level.
    let warnings = warnings::counts(result.warnings.iter()).into_iter().next();
    let warnings = warnings.filter(|_| result.verdict_exit == Exit::AsExpected).map(|count| format!("with {count}"));
    let reservations: Vec<_> =
        warnings.into_iter().chain(result.coverage.iter().flat_map(Coverage::reservation)).collect();
    let reservations = if reservations.is_empty() { String::new() } else { format!("  ({})", reservations.join("; ")) };
    let (word, name) = (styled(style, result.word()), styled(STRONG, &result.name));
    say(format!("{word}{}  {name}{reservations}", expectation(result)))?;
    if !about.is_empty() {
        paragraph(2, about)?;
    }
    match &result.coverage {
        Some(coverage) => paragraph(2, &format!("{}; {}", result.bounds, coverage.extent())),
        None => paragraph(2, &result.bounds),
    }
}

fn expectation(result: &ScenarioResult) -> String {
    let source = SOURCE.get();
    // Commands can only be expected to hold, and `run` and the packages state no expectation at all.
    let expects_a_pass = source == Source::File && result.expected == Expected::Proved.to_string();
    let expected = if expects_a_pass { "holds" } else { &result.expected };
    match &result.unexpected {
        _ if source == Source::Flags || source.is_package() => String::new(),
        None => " (as expected)".into(),
        Some(_) if !result.other_bounds.is_empty() => format!(" (expected with its own bounds: {expected})"),
        Some(_) => format!(" (expected: {expected})"),
    }
}

/// Prints what a pass has run, so that its author sees a check that has missed its data.
pub(super) fn tested(tested: &Tested) -> Outcome<()> {
    for (at, outcome) in tested.results.iter().enumerate() {
        field(if at == 0 { "results" } else { "or" }, outcome)?;
    }
    if tested.written.is_empty() { Ok(()) } else { field("written", tested.written_in_short().join(", ")) }
}

/// Prints every bound and assumption of a pass, one to a line if `verbose`, or the reason for another verdict.
pub(super) fn details(result: &ScenarioResult, verbose: bool) -> Outcome<()> {
    let bounds = result.coverage.as_ref().map_or(&[][..], Coverage::lines);
    for (label, items) in [("within", bounds), ("assumes", &result.assumptions)] {
        match verbose {
            true => items.iter().try_for_each(|item| field(label, item))?,
            false if items.is_empty() => {}
            false => field(label, items.join(" · "))?,
        }
    }
    result.coverage.iter().flat_map(Coverage::help).try_for_each(|help| field("help", help))?;
    // The counterexample that follows has the client's output.
    let has_counterexample = !result.findings.is_empty();
    let alone = result.failure_alone.as_deref().map(|text| match text.split_once("\n  | ") {
        Some((sentence, _)) if has_counterexample => sentence,
        _ => text,
    });
    alone.into_iter().chain(result.why.as_deref()).try_for_each(|text| paragraph(2, text))
}
