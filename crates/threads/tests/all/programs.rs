//! Every program comes to what it is expected to come to.

use std::collections::BTreeSet;

use overtake_checker::Expected;
use overtake_threads::checker::{Engine, Limits, Replayed, Verdict, replay, search};
use overtake_threads::models;

#[test]
fn every_program_ends_as_expected_and_its_trace_leads_there_again() {
    let mut wrong = Vec::new();
    for program in models::all() {
        let outcome = search(&program, program.engine(), &Limits::default());
        println!("{}: {outcome}, {} steps at most", program.name(), outcome.longest);
        wrong.extend(outcome.as_expected(&program).err().map(|why| format!("{}: {why}", program.name())));
        if let Some(trace) = outcome.trace() {
            assert!(matches!(replay(&program, trace, false), Replayed::Violates(_)), "{trace}");
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn nothing_is_found_where_there_are_too_many_orders_to_try_them_all() {
    for program in models::sampled() {
        let outcome = search(&program, Engine::Sample { seed: 1 }, &Limits { executions: 1_000, ..Limits::default() });
        println!("{}: {outcome}, {} steps at most", program.name(), outcome.longest);
        let sampled = matches!(&outcome.verdict, Verdict::Inconclusive(why) if !why.contains("never happened"));
        assert!(sampled, "{}: {outcome}", program.name());
    }
}

#[test]
fn every_program_says_what_it_is_and_every_mutant_has_a_repair() {
    let all = models::all();
    let names: BTreeSet<&str> = all.iter().map(|program| program.name()).collect();
    assert_eq!(names.len(), all.len(), "no name is used twice");
    for program in &all {
        let name = program.name();
        assert!(!program.description().is_empty(), "{name:?} has no description");
        let repair = all.iter().find(|other| program.repair() == Some(other.name()));
        match program.expected() {
            Expected::Proved => assert!(!program.must_happen().is_empty(), "{name:?} may pass vacuously"),
            Expected::Falsified(_) => {
                assert_eq!(repair.map(|it| it.expected()), Some(&Expected::Proved), "{name:?} has no repair");
            }
        }
    }
}
