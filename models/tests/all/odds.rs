//! Odds: the exact method against a formula, simulations against the exact method, and the questions of the talk.

use std::time::Duration;

use overtake_checker::odds::{Method, Odds, Question};
use overtake_checker::simulation::Timing;
use overtake_models::properties::Property;
use overtake_models::{Scenario, scenario};
use overtake_recipes::client::stores::HashTableClient as _;
use overtake_recipes::client::stores::dht::Expiration;
use overtake_recipes::{DataEnvironment, Environment, StoreError, ZkError, ZooKeeper};
use overtake_sim::names::Text;
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;
use overtake_sim::time::duration::{HOUR, MILLISECOND, SECOND};

fn timing(latency: &str, work: &str) -> Timing {
    let known = |text: &str| text.parse().expect("a distribution");
    Timing { latency: known(latency), work: known(work), ..Timing::default() }
}

/// Latencies of a millisecond, think times of fifty.
fn exponential() -> Timing {
    timing("exp:1ms", "exp:50ms")
}

/// Reads the tally, thinks, and writes it with one more mark; `compares`: only if nobody else has written meanwhile.
async fn adds(ctx: Context, compares: bool) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    loop {
        let (mut data, stat) = zk.get_data("/tally").await?;
        ctx.work("think").await;
        data.push(b'|');
        match zk.set_data("/tally", &data, compares.then_some(stat.version)).await {
            Err(ZkError::BadVersion) => {}
            written => return written.map(drop),
        }
    }
}

fn tally(compares: bool) -> Scenario {
    let every_mark_is_there = Property::at_rest("every mark is there", "for the test", |view| {
        let data = view.zookeeper().data(Text::new("/tally")).flatten();
        let marks = data.map_or(0, |data| data.full().len());
        if marks == 2 { Ok(()) } else { Err(format!("{marks} marks of 2")) }
    });
    scenario("tally").node("/tally").clients(2, move |ctx| adds(ctx, compares)).property(every_mark_is_there)
}

fn odds(scenario: &Scenario, timing: Timing, every: Option<u64>, within: f64) -> Odds {
    Question { timing, every, within, ..Question::about(scenario) }.answer().expect("an answer")
}

/// The probability that two clients lose an update, in closed form. All times are in one unit.
///
/// A latency has the rate a, a think time the rate c, and the second client arrives after a gap of rate g. The first reads at A₁ = U and
/// writes at B₁ = A₁ + W, with a latency U and with W a latency, a think time and a latency; the second reads at A₂ = G + U′ and writes at
/// B₂ = A₂ + W′. An update is lost unless one has written before the other reads. With the transform B(s) = E e^(-s·B₁) = (a / (a + s))³ · c / (c + s):
/// P(B₁ < A₂) = (a·B(g) - g·B(a)) / (a - g), and P(B₂ < A₁) = g / (g + a) · B(a). With 1 - B instead of B nothing cancels.
fn lost_update(latency: f64, think: f64, gap: f64) -> f64 {
    let (a, c, g) = (1.0 / latency, 1.0 / think, 1.0 / gap);
    let rest = |s: f64| -(-3.0 * (s / a).ln_1p() - (s / c).ln_1p()).exp_m1();
    (a * rest(g) - g * rest(a)) / (a - g) - g / (a + g) * (1.0 - rest(a))
}

#[test]
fn the_exact_method_agrees_with_the_formula() {
    for gap in [10 * MILLISECOND, SECOND, HOUR, 52_000_000 * SECOND] {
        let Odds { probability, method } = odds(&tally(false), exponential(), Some(gap), 0.1);
        let formula = lost_update(1e6, 50e6, gap as f64);
        assert!((probability.value / formula - 1.0).abs() < 1e-12, "{gap}: {probability:?}, not {formula:e}");
        assert_eq!(method, Method::Exact);
    }
}

#[test]
fn what_is_proved_has_no_odds() {
    for timing in [exponential(), timing("const:1ms", "exp:50ms")] {
        let Odds { probability, method } = odds(&tally(true), timing, Some(HOUR), 0.1);
        assert_eq!((probability.value, method), (0.0, Method::Search));
    }
}

/// Times that are all but exponential, and clients that start at once: simulated, and with exponential times exact.
#[test]
fn sampling_agrees_with_the_exact_method() {
    let exact = odds(&tally(false), exponential(), None, 0.1).probability.value;
    // The think time of either client is longer than that of the other and four latencies with little probability.
    let sampled = odds(&tally(false), timing("pareto:1us,1,cap=2us", "exp:50ms"), None, 0.02);
    assert_eq!(sampled.method, Method::Sampling);
    assert!(exact > 0.9 && sampled.probability.value > 0.99, "{exact} {sampled:?}");
}

/// One in a thousand million: the mean time from one read to its write, over the mean gap.
#[test]
fn rare_events_are_found() {
    let gap = 52_000_000 * SECOND;
    for (latency, work, window) in [
        ("const:1ms", "const:50ms", 52.0),
        ("lognormal:1ms,0.5", "lognormal:50ms,0.5", (2.0 + 50.0) * (0.125f64).exp()),
        ("uniform:0s..2ms", "exp:50ms", 52.0),
    ] {
        let Odds { probability, method } = odds(&tally(false), timing(latency, work), Some(gap), 0.05);
        let truth = window * 1e6 / gap as f64;
        assert_eq!(method, Method::RareEvents);
        assert!((probability.value / truth - 1.0).abs() < 0.1, "{latency} {work}: {truth:e} {probability:?}");
    }
}

#[test]
fn threads_change_nothing() {
    let tally = tally(false);
    let answer = |threads| {
        let timing = timing("const:1ms", "exp:50ms");
        Question { timing, every: Some(HOUR), threads, ..Question::about(&tally) }.answer()
    };
    assert_eq!(answer(1), answer(3));
}

/// Takes a lock that expires after 40 ms, works, and gives it back.
async fn works_under_a_lease(ctx: Context) -> Result<(), StoreError> {
    let table = ctx.hash_table();
    while !table.put("lock", 1.into(), Expiration::After(Duration::from_millis(40))).await? {
        ctx.sleep(Duration::from_millis(7)).await;
    }
    ctx.mark("holds");
    ctx.work("work").await;
    ctx.unmark("holds");
    table.del("lock").await?;
    Ok(())
}

/// Two hold the lock when the first one's work outlasts its lease: with probability e^(-40/25), less a little for latencies.
#[test]
fn a_lease_is_outlived_as_often_as_work_is_long() {
    let lease = scenario("lease").clients(2, works_under_a_lease).hash_table(HashTable::seed(1)).property(
        Property::always("one holder", "for the test", |view| {
            let holders = view.clients().filter(|client| client.is_marked("holds")).count();
            if holders < 2 { Ok(()) } else { Err("two hold the lock".into()) }
        }),
    );
    let answer = odds(&lease, timing("const:100us", "exp:25ms"), None, 0.05);
    let most = (-40.0f64 / 25.0).exp();
    assert!(answer.probability.high < most && answer.probability.low > 0.7 * most, "{answer:?} {most}");
}
