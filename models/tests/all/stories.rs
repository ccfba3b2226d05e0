//! Findings told as stories.

use overtake_checker::expected::{check_for_expected, expected_finding};
use overtake_checker::story::{opening, sentences, standing};
use overtake_models::{Expected, Finding, Options, all};
use overtake_sim::world::World;

use super::named;

fn found(name: &str) -> (World, Finding) {
    let scenario = named(name);
    let checked = check_for_expected(&scenario, &Options::default()).expect("the scenario makes a world");
    let finding = expected_finding(&scenario, &checked).expect("the scenario breaks").clone();
    (checked.world, finding)
}

#[test]
fn a_wait_that_nobody_ends_is_told_with_the_fact_against_it() {
    let (world, finding) = found("native code, another path unlocked");
    let told = sentences(&world, &finding.taken, finding.cycle);
    assert_eq!(told.len(), finding.taken.len());
    assert!(opening(&world).starts_with("At the start client 1 wants the lock and sends create "));
    assert!(told.iter().any(|s| s.contains("Client 1's work is done. Client 1 no longer holds the lock.")), "{told:?}");
    let end = standing(&world, &finding.taken);
    let wait = "Client 2 waits for an event on /lock/_c_<1.0>-lock-0, since step ";
    assert!(end.iter().any(|s| s.starts_with(wait) && s.ends_with("-lock-0 is still there.")), "{end:?}");
}

#[test]
fn every_finding_is_told_in_as_many_sentences_as_it_has_steps() {
    for scenario in all().iter().filter(|s| *s.expected() != Expected::Proved).step_by(crate::sample(4, 1)) {
        let checked = check_for_expected(scenario, &Options::default());
        let Some(finding) = checked.as_ref().ok().and_then(|c| expected_finding(scenario, c)) else { continue };
        let world = &checked.as_ref().expect("just looked at").world;
        let told = sentences(world, &finding.taken, finding.cycle);
        assert_eq!(told.len(), finding.taken.len(), "{}", scenario.name());
        assert!(told.iter().all(|s| s.ends_with('.')), "{told:?}");
    }
}
