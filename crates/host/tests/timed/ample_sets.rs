//! Compares the partial-order reduction with the search without it, on random programs with each kind of fault.
//!
//! Both must reach the same quiescent states, and the same pairs of clients that hold a mark together.

use std::collections::BTreeSet;
use std::io::Result;
use std::sync::{Arc, Mutex};

use overtake_checker::scenario::Policy;
use overtake_checker::{Options, Property, Scenario, Verdict, scenario};
use overtake_sim::program::Context;
use overtake_sim::time::Rng;
use overtake_sim::world::{Reductions, View};

use super::features::{breaks, secs};
use super::tally::{Judgement, compare};
use super::wire::{Redis, ZooKeeper};

#[derive(Clone, Copy, Debug)]
enum Op {
    /// Commands on the client's connection, one after another.
    Redis(&'static [&'static str]),
    /// Two commands at once, on two connections.
    Both(&'static str, &'static str),
    /// On a connection of its own, which stays open until the client ends.
    Subscribe,
    Create,
    Delete,
    AwaitDeletion,
    Sleep,
    Mark,
    Unmark,
}

const OF_REDIS: [Op; 10] = [
    Op::Redis(&["GET n"]),
    Op::Redis(&["INCR n"]),
    Op::Redis(&["SET lock x NX PX 1500"]),
    Op::Redis(&["WATCH n", "GET n"]),
    Op::Redis(&["PUBLISH news x"]),
    Op::Both("INCR n", "GET n"),
    Op::Subscribe,
    Op::Sleep,
    Op::Mark,
    Op::Unmark,
];
const OF_ZOOKEEPER: [Op; 8] =
    [Op::Create, Op::Create, Op::Delete, Op::AwaitDeletion, Op::Redis(&["INCR n"]), Op::Sleep, Op::Mark, Op::Unmark];

async fn run(host: &Context, ops: &[Op], has_session: bool, replies: &mut Vec<String>) -> Result<()> {
    let mut zookeeper = if has_session { Some(ZooKeeper::connect(host, secs(4)).await?) } else { None };
    let (mut redis, mut other) = (Redis::connect(host).await?, Redis::connect(host).await?);
    let mut subscriber = Redis::connect(host).await?;
    for op in ops {
        match (*op, zookeeper.as_mut()) {
            (Op::Redis(commands), _) => {
                for command in commands {
                    replies.push(redis.call(command).await?);
                }
            }
            (Op::Both(first, second), _) => {
                let (first, second) = futures_util::future::try_join(redis.call(first), other.call(second)).await?;
                replies.extend([first, second]);
            }
            (Op::Subscribe, _) => _ = subscriber.call("SUBSCRIBE news").await?,
            (Op::Create, Some(it)) => replies.push(it.create_ephemeral("/lock").await?.to_string()),
            (Op::Delete, Some(it)) => replies.push(it.delete("/lock").await?.to_string()),
            (Op::AwaitDeletion, Some(it)) => replies.push(it.await_deletion("/lock").await?.to_string()),
            (Op::Create | Op::Delete | Op::AwaitDeletion, None) => unreachable!("the program has a session"),
            (Op::Sleep, _) => tokio::time::sleep(secs(1)).await,
            (Op::Mark, _) => host.mark("busy"),
            (Op::Unmark, _) => host.unmark("busy"),
        }
    }
    Ok(())
}

fn random(seed: u64) -> (Scenario, String) {
    let (mut rng, has_session) = (Rng::new(seed), seed % 2 == 1);
    let mut all = if has_session { scenario("random").zookeeper().redis() } else { scenario("random").redis() };
    let mut description = format!("seed {seed}:");
    for name in ["a", "b"] {
        let choices = if has_session { &OF_ZOOKEEPER[..] } else { &OF_REDIS[..] };
        let mut ops: Vec<_> = (0..1 + rng.below(3)).map(|_| rng.pick(choices)).collect();
        ops.insert(rng.below(ops.len() as u64 + 1) as usize, choices[1]);
        description += &format!(" {ops:?}");
        all = all.client(name, move |host| {
            let ops = ops.clone();
            async move {
                let mut replies = Vec::new();
                let has_failed = run(&host, &ops, has_session, &mut replies).await.is_err();
                host.result(format!("{replies:?} {has_failed}"));
            }
        });
    }
    // Further levels would depend on the cost of a search.
    let mut policy = Policy::default();
    (policy.depth_budget, policy.stage_budget, policy.side_budget) = (0, 0, 0);
    (policy.random_runs_after, policy.instants_budget) = (u64::MAX, 0);
    let all = all.with_policy(policy).ignoring_results().overtakes(1).depth(24);
    let all = match seed / 2 % 6 {
        0 => all,
        1 => all.crashes(1),
        2 if has_session => all.expiries(1),
        2 => all.timeouts(1),
        3 => all.longest_pause(secs(5)),
        4 => all.longest_pause(secs(2)).long_waits(1),
        _ => all.crashes(1).longest_pause(secs(2)),
    };
    (all, description)
}

fn ending(view: &View<'_>) -> String {
    let clients: Vec<_> = view.clients().map(|it| (it.output().map(|it| &it.results), it.is_marked("busy"))).collect();
    let nodes = view.zookeeper().nodes().count();
    format!("{:?} {clients:?} {:?} {nodes} {:?}", view.now(), view.servers().contents(), view.budget())
}

/// What the search has seen, and how many states that took.
fn outcomes(scenario: &Scenario, reductions: Reductions) -> (BTreeSet<String>, usize) {
    let seen = Arc::new(Mutex::new(BTreeSet::new()));
    let [at_rest, together] = [seen.clone(), seen.clone()];
    let at_rest = Property::at_rest("endings", "", move |view| {
        at_rest.lock().unwrap().insert(ending(view));
        Ok(())
    });
    let together = Property::always("marks", "", move |view| {
        if view.clients().all(|client| client.is_marked("busy")) {
            together.lock().unwrap().insert(format!("both are busy at {:?}", view.now()));
        }
        Ok(())
    });
    let scenario = scenario.clone().properties([at_rest.seen_to_fail(), together.seen_to_fail().monotone()]);
    let checked = scenario.check_with(&Options { reductions, ..Options::default() });
    // A random program may leave a fault or a mark unused.
    assert!(matches!(checked.verdict, Verdict::Proved | Verdict::Inconclusive(_)), "{:?}", checked.verdict);
    assert_eq!(checked.seen.stopped, None);
    (std::mem::take(&mut seen.lock().unwrap()), checked.seen.states)
}

fn compare_with_full_search(name: &str, count: u64, bounded: impl Fn(Scenario, u64) -> Scenario) {
    compare(name, count, &["fewer states"], |seed| {
        let (scenario, description) = random(seed);
        let scenario = bounded(scenario, seed);
        let [(reduced, fewer), (full, all)] = [Reductions::ALL, Reductions::EXACT].map(|it| outcomes(&scenario, it));
        let judgement = match () {
            () if full.is_empty() => Judgement::Wrong("no run comes to rest"),
            () if reduced != full => Judgement::Wrong("the outcomes differ"),
            () => Judgement::Right(if fewer < all { "fewer states" } else { "as many states" }),
        };
        let [lost, added] = [(&full, &reduced), (&reduced, &full)].map(|(a, b)| Vec::from_iter(a.difference(b)));
        (judgement, format!("{description}\nlost: {lost:#?}\nadded: {added:#?}"))
    });
}

#[test]
fn the_reduction_keeps_every_outcome() {
    compare_with_full_search("ample sets", crate::sample(9, 36), |scenario, _| scenario);
}

#[test]
fn the_reduction_keeps_every_outcome_of_bounded_preemptions() {
    let bounded = |scenario: Scenario, seed| scenario.preemptions([1, 2, 0][seed as usize / 12 % 3]);
    compare_with_full_search("ample sets with bounded preemptions", 6, bounded);
}

/// Violated only while the reply that ends the first client is on its way.
fn first_ends_first() -> Property {
    let ends_first = Property::always("a ends first", "", |view| {
        let is_second = view.client(1).output().is_some_and(|it| it.results == ["2"]);
        if is_second && !view.client(0).is_over() { Err("b has ended before a".into()) } else { Ok(()) }
    });
    ends_first.seen_to_fail()
}

#[test]
fn a_property_that_is_not_monotone_sees_a_late_end() {
    let client = |host: Context| async move {
        host.result(Redis::connect(&host).await?.call("INCR n").await?);
        Result::Ok(())
    };
    let two = || scenario("ends").redis().client("a", client).client("b", client).ignoring_results();
    breaks(two().property(first_ends_first()));
    let mutant = two().property(first_ends_first().monotone()).check();
    assert!(matches!(mutant.verdict, Verdict::Proved), "{:?}", mutant.verdict);
}

#[test]
fn the_comparison_with_serial_orders_keeps_the_reduction_on() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        for command in ["WATCH n", "GET other", "INCR n", "GET other"] {
            redis.call(command).await?;
        }
        Result::Ok(())
    };
    let counter = scenario("counter").redis().clients(3, client).crashes(1).long_waits(0).serializable();
    let states = |reductions| counter.check_with(&Options { reductions, ..Options::default() }).seen.states;
    let [reduced, exact] = [Reductions::ALL, Reductions::EXACT].map(states);
    assert!(2 * reduced < exact, "{reduced} of {exact} states");
}
