//! Assertions on verdicts, which `tests/heavy/drivers` uses too.

use overtake_checker::finding::stored::{Replayed, replay};
use overtake_checker::{Options, Scenario, Trace, Verdict, check};

pub const SERIAL: &str = "the final data is that of a serial order";
pub const CHECK: &str = "the check passes";

/// The assumptions of the pass, one in a line.
#[track_caller]
pub fn passes(scenario: Scenario) -> String {
    let checked = check(&scenario, &Options::default()).unwrap_or_else(|error| panic!("{error}"));
    match &checked.verdict {
        Verdict::Proved => checked.assumptions().iter().map(|it| format!("{it}\n")).collect(),
        Verdict::Falsified(found) => panic!("{}", found[0].trace),
        other => panic!("{}", other.why().unwrap_or_default()),
    }
}

/// The reason for the violation, whose trace must replay from its text.
#[track_caller]
pub fn violates(property: &str, scenario: Scenario) -> String {
    let checked = check(&scenario, &Options::default()).unwrap_or_else(|error| panic!("{error}"));
    let Verdict::Falsified(found) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    assert_eq!(found[0].property, property, "{}", found[0].trace);
    let trace: Trace = found[0].trace.to_string().parse().unwrap();
    assert!(matches!(replay(&[scenario], &trace), Ok(Replayed::Violates(_))), "{trace}");
    found[0].because.clone()
}

/// The error of a check, or why it has no verdict.
#[track_caller]
pub fn refusal(scenario: Scenario) -> String {
    check(&scenario, &Options::default()).map_or_else(|error| error, |it| it.verdict.why().expect("no verdict").into())
}

#[track_caller]
pub fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in:\n{text}");
}
