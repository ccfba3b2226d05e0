//! What a pass on closures covers, and what it says about the rest.

mod effects;
mod empty_checks;
mod ends;
mod notices;
mod renaming;
mod results;
mod spellings;
mod timestamps;
mod warnings;

use std::io::Result;
use std::time::Duration;

use overtake_checker::finding::stored::{Replayed, replay};
use overtake_checker::{Checked, Finding, Scenario, Trace, Verdict, scenario};
use overtake_sim::program::Context;

use crate::wire::Redis;

const SECOND: Duration = Duration::from_secs(1);

fn on_redis<F>(clients: usize, client: impl Fn(Context) -> F + Send + Sync + 'static) -> Scenario
where
    F: Future<Output = Result<()>> + 'static,
{
    scenario("example").redis().clients(clients, client)
}

async fn number(redis: &mut Redis, key: &str) -> Result<i64> {
    Ok(redis.call(&format!("GET {key}")).await?.parse().unwrap_or(0))
}

/// Sends the command on a connection of its own.
async fn send(host: &Context, command: &str) -> Result<String> {
    Redis::connect(host).await?.call(command).await
}

async fn lose_an_update(host: &Context) -> Result<()> {
    let mut redis = Redis::connect(host).await?;
    let count = number(&mut redis, "count").await?;
    redis.call(&format!("SET count {}", count + 1)).await.map(drop)
}

#[track_caller]
fn pass(scenario: &Scenario) -> Checked {
    let checked = scenario.check();
    match &checked.verdict {
        Verdict::Proved => checked,
        Verdict::Falsified(findings) => panic!("{}", findings[0].trace),
        other => panic!("{}", other.why().unwrap_or_default()),
    }
}

/// The kinds of the warnings of a pass, whose traces must replay.
#[track_caller]
fn warnings_of(scenario: &Scenario) -> Vec<&'static str> {
    let checked = pass(scenario);
    checked.warnings().iter().for_each(|warning| assert_replays(scenario, warning.trace.as_ref().unwrap()));
    checked.warnings().iter().map(|warning| warning.kind).collect()
}

/// The kinds of the notices of a pass that denies warnings. Their traces must replay.
#[track_caller]
fn notices_of(scenario: &Scenario) -> Vec<&'static str> {
    let checked = pass(&scenario.clone().deny_warnings());
    checked.notices().iter().for_each(|notice| assert_replays(scenario, notice.trace.as_ref().unwrap()));
    checked.notices().iter().map(|notice| notice.kind).collect()
}

/// The two ways in which a client generates a value: as an id that the world names, and from random numbers.
const TOKENS: [fn() -> String; 2] =
    [|| uuid::Uuid::new_v4().to_string(), || format!("t{:016x}", getrandom::u64().unwrap())];

#[track_caller]
fn violation(scenario: &Scenario) -> Finding {
    let verdict = scenario.check().verdict;
    let Verdict::Falsified(mut findings) = verdict else { panic!("{verdict:?}") };
    assert_replays(scenario, &findings[0].trace);
    findings.remove(0)
}

#[track_caller]
fn assert_replays(scenario: &Scenario, trace: &Trace) {
    let trace: Trace = trace.to_string().parse().unwrap();
    assert!(matches!(replay(std::slice::from_ref(scenario), &trace), Ok(Replayed::Violates(_))), "{trace}");
}
