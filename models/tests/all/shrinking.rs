//! Findings become small and stay what they are.

use overtake_checker::finding::replay::{judge, replay};
use overtake_checker::finding::shrink::{Shrunk, reason_kind, shrink};
use overtake_checker::search::Limits;
use overtake_checker::simulation::{Execution, Monitor, random_walk};
use overtake_models::properties::Property;
use overtake_models::{Scenario, Trace, scenario};
use overtake_sim::program::Context;
use overtake_sim::time::Rng;
use overtake_sim::world::{Budget, Engine, Reductions};

use super::named;

/// The trace of the first violation that random walks find.
fn by_chance(scenario: &Scenario) -> Trace {
    let world = scenario.world().unwrap();
    let mut engine = Engine::new(&world, Reductions::NONE);
    let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
    let mut runs = (0..20_000)
        .map(|number| random_walk(Execution::new(&mut engine, &mut monitor), Rng::new(3).fork(number).next_u64()));
    let run = runs.find(|run| run.violated.is_some()).expect("random walks find it");
    let property = &scenario.all_properties()[run.violated.unwrap()];
    let steps = run.describe(&world);
    let fresh = scenario.world().unwrap();
    Trace {
        scenario: scenario.name().into(),
        clients: scenario.size(),
        violates: property.name.into(),
        because: judge(&fresh, &replay(&fresh, &steps).unwrap(), 0, property).expect("violated"),
        source: "a ticket".into(),
        steps,
        ..Trace::default()
    }
}

/// Shrinks the trace, and checks that the result violates the same property for the same kind of reason.
fn shrunk(scenario: &Scenario, repair: Option<&Scenario>, trace: &Trace, memory: usize) -> Shrunk {
    let limits = Limits { threads: 1, memory, ..Limits::default() };
    let shrunk = shrink(scenario, repair, trace, &limits).unwrap_or_else(|why| panic!("{why}"));
    let world = shrunk.scenario.world().unwrap();
    let taken = replay(&world, &shrunk.finding.trace.steps).expect("it replays");
    let property = shrunk.scenario.all_properties().iter().find(|p| p.name == trace.violates).unwrap();
    assert_eq!(judge(&world, &taken, 0, property).as_ref(), Some(&shrunk.finding.trace.because));
    assert_eq!(reason_kind(&shrunk.finding.trace.because), reason_kind(&trace.because));
    assert!(shrunk.finding.trace.steps.len() <= trace.steps.len());
    assert_eq!(shrunk.finding.trace.source, trace.source);
    shrunk
}

#[test]
fn needless_clients_and_faults_go() {
    let mutant = named("wake-up taken for my turn");
    let repair = mutant.repair().map(named);
    let large = mutant.with_clients(4).with_budget(Budget { expiries: 2, ..Budget::NONE });
    let trace = by_chance(&large);
    let small = shrunk(&large, repair.as_ref(), &trace, 1 << 30);
    // As few as in the scenario itself.
    assert_eq!((small.scenario.size(), small.scenario.budget()), (3, Budget { expiries: 1, ..Budget::NONE }));
    assert_eq!(small.doubts, [""; 0]);
    // Without memory for any search steps are left out by trying.
    let tried = shrunk(&large, repair.as_ref(), &trace, 1);
    assert!(
        tried.finding.trace.steps.len() < trace.steps.len()
            && tried.finding.trace.steps.len() >= small.finding.trace.steps.len()
    );
    assert!(tried.doubts.iter().any(|doubt| doubt.contains("stopped: memory")), "{:#?}", tried.doubts);
}

async fn comes(ctx: Context) {
    ctx.work("come").await;
    ctx.mark("there");
}

async fn may_stay_away(ctx: Context) {
    if ctx.choose(2).await == 0 {
        ctx.mark("there");
    }
}

/// A program may count on a number of clients: with one, nothing is wrong with its mutant in particular.
#[test]
fn clients_that_the_repaired_program_needs_stay() {
    let two_are_there = Property::at_rest("two are there", "for the test", |view| {
        match view.clients().filter(|c| c.is_marked("there")).count() {
            0 | 1 => Err("too few are there".into()),
            _ => Ok(()),
        }
    });
    let right = scenario("all come").clients(3, comes).property(two_are_there.clone());
    let mutant = scenario("some come").clients(3, may_stay_away).property(two_are_there).fixed_by("all come");
    let trace = by_chance(&mutant);
    assert_eq!(shrunk(&mutant, Some(&right), &trace, 1 << 30).scenario.size(), 2);
    assert_eq!(shrunk(&mutant, None, &trace, 1 << 30).scenario.size(), 1);
}

#[test]
fn steps_that_violate_nothing_are_refused() {
    let scenario = named("wake-up taken for my turn");
    let trace = by_chance(&scenario);
    let refused = |steps| shrink(&scenario, None, &Trace { steps, ..trace.clone() }, &Limits::default()).unwrap_err();
    assert!(refused(trace.steps[..3].to_vec()).contains("nothing to shrink"));
    assert!(refused(vec!["client 9: flies".into()]).contains("step 1 cannot be taken"));
}

/// The order is closed by the second client, at whose mark the property looks.
#[test]
fn a_client_that_the_property_asks_for_stays() {
    let mutant = named("optimistic lock: the filter not repeated");
    assert_eq!(shrunk(&mutant, None, &by_chance(&mutant), 1 << 30).scenario.size(), 2);
}
