//! Replies that go first under the clock, against the search without that reduction.

use std::io::Result;

use overtake_checker::{Checked, Options, Property, Scenario, Verdict, scenario};
use overtake_sim::program::Context;
use overtake_sim::world::{Flight, Reductions, View};

use super::features::breaks;
use super::program::one_holder;
use super::wire::Redis;

fn unreduced(scenario: &Scenario) -> Checked {
    scenario.check_with(&Options { reductions: Reductions::EXACT, ..Options::default() })
}

/// The clients read, take a lock, and remove their mark before or after they release it.
fn lock(clients: usize, unmarks_late: bool) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        for key in ["first", "second", "third"] {
            redis.call(&format!("GET {key}")).await?;
        }
        if redis.call("SET lock x NX").await? == "OK" {
            host.mark("holds");
            redis.call("INCR n").await?;
            if !unmarks_late {
                host.unmark("holds");
            }
            redis.call("DEL lock").await?;
            host.unmark("holds");
        }
        redis.call("GET last").await?;
        Result::Ok(())
    };
    scenario("lock").redis().clients(clients, client).property(one_holder())
}

#[test]
fn invisible_replies_are_not_interleaved() {
    let (reduced, full) = (lock(3, false).check(), unreduced(&lock(3, false)));
    assert!(matches!((&reduced.verdict, &full.verdict), (Verdict::Proved, Verdict::Proved)));
    assert_eq!(reduced.coverage.unwrap().lines(), full.coverage.unwrap().lines());
    assert!(3 * reduced.seen.transitions < 2 * full.seen.transitions, "{:?} {:?}", reduced.seen, full.seen);
}

#[test]
fn a_reply_that_changes_a_mark_may_come_last() {
    let Verdict::Falsified(findings) = unreduced(&lock(2, true)).verdict else { panic!("the lock holds") };
    assert_eq!(breaks(lock(2, true)).trace.steps, findings[0].trace.steps);
}

/// No state of the reduced search has this.
fn both_first_replies_are_in_flight(view: &View<'_>) -> bool {
    view.clients().all(|client| {
        let is_first = client.key().is_some_and(|key| key.calls().any(|call| call.1.to_string().contains("first")));
        is_first && matches!(client.flights(), [Flight::Answered(_)])
    })
}

#[test]
fn a_property_that_reads_messages_turns_the_reduction_off() {
    let apart = |view: &View<'_>| if both_first_replies_are_in_flight(view) { Err("both".into()) } else { Ok(()) };
    assert_eq!(breaks(lock(2, false).property(Property::always("apart", "", apart))).property, "apart");
    lock(2, false).property(Property::sometimes("together", both_first_replies_are_in_flight)).prove();
}
