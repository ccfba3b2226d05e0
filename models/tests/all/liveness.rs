//! The fair liveness search on models small enough to see through.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use overtake_checker::finding::replay::judge;
use overtake_checker::search::{Limits, fair_liveness};
use overtake_models::properties::{Property, everybody_ends, everybody_is_done};
use overtake_models::{Options, Scenario, Verdict, all, check, scenario};
use overtake_recipes::{CreateMode, Environment, ZooKeeper};
use overtake_sim::program::Context;

use super::graph::Graph;

/// Steps of the stem and of the loop of a fair run from 0 that never reaches 9, in a graph given by its edges: (from, class, to).
fn lasso(edges: &'static [(u32, u16, u32)]) -> Option<(Vec<u16>, Vec<u16>)> {
    let graph = Graph(|from| {
        let steps = edges.iter().filter(|edge| edge.0 == from).map(|(_, class, to)| (*class, *to));
        (steps.collect(), false)
    });
    let answer = fair_liveness(&graph, &|row| row[0] == 9, &Limits::default()).unwrap();
    answer.lasso.map(|l| (l.stem, l.cycle))
}

#[test]
fn a_run_that_rests_elsewhere_misses_the_goal() {
    assert_eq!(lasso(&[(0, 1, 1)]), Some((vec![1], vec![])));
    assert_eq!(lasso(&[(0, 1, 9)]), None);
    // Only a fault leads on, and nothing forces a fault.
    assert_eq!(lasso(&[(0, 0, 9)]), Some((vec![], vec![])));
}

#[test]
fn a_loop_is_fair_only_when_it_takes_what_is_always_enabled() {
    // Class 2 is enabled all the way round and leads to the goal.
    assert_eq!(lasso(&[(0, 1, 1), (1, 1, 0), (0, 2, 9), (1, 2, 9)]), None);
    // In state 1 it is not enabled, so going round for ever is fair.
    assert_eq!(lasso(&[(0, 1, 1), (1, 1, 0), (0, 2, 9)]), Some((vec![], vec![1, 1])));
    // It is taken inside the loop too.
    assert!(lasso(&[(0, 1, 1), (1, 1, 0), (0, 2, 9), (1, 2, 0)]).is_some());
    // A loop through the goal misses nothing.
    assert_eq!(lasso(&[(0, 1, 9), (9, 1, 0)]), None);
    // A loop of one state.
    assert_eq!(lasso(&[(0, 1, 1), (1, 2, 1)]), Some((vec![1], vec![2])));
}

#[test]
fn what_cannot_be_told_apart_makes_no_loop_longer() {
    // A program counts what it never looks at.
    assert_eq!(lasso(&[(0, 1, 1), (1, 1, 2), (2, 1, 3), (3, 1, 1)]), Some((vec![], vec![1])));
}

#[test]
fn two_who_step_aside_for_each_other_can_do_so_for_ever() {
    let all = all();
    let livelock = all.iter().find(|s| s.name() == "a candidate stands again when its predecessor goes").unwrap();
    let checked = check(livelock, &Options::default()).unwrap();
    let Verdict::Falsified(findings) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    let finding = &findings[0];
    assert_eq!(finding.property, "everybody ends");
    assert!(finding.cycle > 0);
    let property = livelock.all_properties().iter().find(|p| p.name == "everybody ends").unwrap();
    assert!(judge(&checked.world, &finding.taken, finding.cycle, property).is_some());
    // Half of the loop is no loop.
    assert_eq!(judge(&checked.world, &finding.taken, finding.cycle - 1, property), None);
}

#[test]
fn work_ends_unless_it_is_begun_anew_each_time() {
    let second = Duration::from_secs(1);
    let renews = scenario("renews a lease meanwhile").client("ann", move |ctx: Context| async move {
        let clock = ctx.clone();
        let renewal = ctx.spawn_background(async move {
            loop {
                clock.sleep(second).await;
            }
        });
        ctx.work("work").await;
        renewal.abort();
    });
    let gives_up = scenario("a time-out that is too short").client("ann", move |ctx: Context| async move {
        while let Either::Right(_) = select(pin!(ctx.work("work")), pin!(ctx.sleep(second))).await {}
    });
    let verdict =
        |scenario: Scenario| check(&scenario.property(everybody_ends()), &Options::default()).unwrap().verdict;
    assert!(matches!(verdict(renews), Verdict::Proved));
    assert!(matches!(verdict(gives_up), Verdict::Falsified(_)));
}

#[test]
fn the_time_of_a_check_includes_the_search_for_runs_without_end() {
    const LOOK: Duration = Duration::from_millis(50);
    let ends = Property::eventually("it ends", "", |view| {
        std::thread::sleep(LOOK);
        view.everybody_is_done()
    });
    let works = |ctx: Context| async move { ctx.work("work").await };
    let one = scenario("one").client("ann", works).properties([ends, everybody_is_done()]);
    assert!(check(&one, &Options::default()).unwrap().seen.time >= LOOK);
}

#[test]
fn symmetry_does_not_hide_a_goal_that_names_one_client() {
    let race = |ctx: Context| async move {
        if ctx.zookeeper().create("/winner", b"", CreateMode::Persistent).await.is_ok() {
            ctx.mark("won");
        }
    };
    for slot in 0..2 {
        let wins = Property::eventually("it wins", "", move |view| view.client(slot).is_marked("won"));
        scenario("a race").clients(2, race).property(wins).falsify("it wins");
    }
}
