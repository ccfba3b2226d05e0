//! Walks the table of supported combinations with a lost update: each command finds it, or refuses the runner.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;

use overtake::{CommandLine, Exit};
use overtake_checker::hunt::{Hunt, Sampling, Strategy, Trouble, hunt_with};
use overtake_checker::margin::margins;
use overtake_checker::odds::Question;
use overtake_checker::{Feature, Options, Property, RunnerKind, Scenario, scenario};
use overtake_process::Command;
use overtake_recipes::DataEnvironment;
use overtake_recipes::client::stores::{Expiration, HashTableClient};
use overtake_sim::program::Context;
use redis::AsyncCommands;

use crate::support::*;

const RUNNERS: [RunnerKind; 4] = [RunnerKind::Model, RunnerKind::Hosted, RunnerKind::Forked, RunnerKind::Command];

const SCRIPT: &str = r#"
exec 3<>/dev/tcp/127.0.0.1/6379
printf '*2\r\n$6\r\nEXISTS\r\n$1\r\nn\r\n' >&3
read -r exists <&3
printf '*3\r\n$3\r\nSET\r\n$1\r\nn\r\n$1\r\n%d\r\n' $((${exists:1:1} + 1)) >&3
read -r <&3
"#;

async fn model(ctx: Context) {
    let exists = ctx.hash_table().get("n").await.unwrap().is_some();
    ctx.hash_table().set("n", (i64::from(exists) + 1).into(), Expiration::Never).await.unwrap();
}

async fn production_code(host: Context) -> redis::RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    let count: Option<u32> = redis.get("n").await?;
    redis.set("n", count.unwrap_or(0) + 1).await
}

/// Two clients that add one to a counter, with a read and a write.
fn lost_update(runner: RunnerKind) -> Scenario {
    let base = scenario("lost");
    match runner {
        RunnerKind::Model => {
            let counts = Property::at_rest("the count is 2", "", |view| ensure(view.item("n") == Some(2.into())));
            base.hash_table([("other", 0)]).clients(2, model).property(counts)
        }
        RunnerKind::Hosted => base.redis().clients(2, production_code).serializable(),
        RunnerKind::Forked => lost_update(RunnerKind::Hosted).in_processes(),
        _ => {
            let command = Command::new(["bash", "-c", SCRIPT].map(String::from).to_vec());
            base.redis().clients_running(2, command.into_program()).serializable()
        }
    }
}

fn command_line(scenario: &Scenario, words: &str, path: &Path) -> Exit {
    let words = ["overtake"].into_iter().chain(words.split(' ')).chain([path.to_str().unwrap()]);
    CommandLine::new(vec![scenario.clone()]).run_from(words)
}

fn hunt_finds(scenario: &Scenario, strategy: Strategy) -> Result<bool, String> {
    let folder = tempfile::tempdir().unwrap();
    let hunt = Hunt {
        scenario,
        repair: None,
        seed: 1,
        from: 0,
        runs: Some(30),
        time: None,
        threads: 1,
        folder: folder.path().into(),
        command: "overtake hunt".into(),
        stop: Default::default(),
        watched: Default::default(),
        shrink: None,
    };
    let mut sampling = Sampling::default();
    sampling.strategy = strategy;
    match hunt_with(&hunt, &sampling) {
        Ok((hunted, _)) => Ok(!hunted.findings.is_empty()),
        Err(Trouble::File(why) | Trouble::Mismatch(why) | Trouble::Broken(why)) => Err(why),
    }
}

fn odds_are_positive(scenario: &Scenario) -> Result<bool, String> {
    Question::about(scenario).answer().map(|odds| odds.probability.value > 0.0)
}

fn has_no_margin(scenario: &Scenario) -> Result<bool, String> {
    margins(scenario, &Options::default()).map(|margins| margins.pause.broken.is_some())
}

fn frontier_breaks(scenario: &Scenario) -> Result<bool, String> {
    let frontier = overtake_checker::frontier::frontier(scenario, scenario.budget(), 0, &Default::default(), |_| {})?;
    Ok(!frontier.breaking.is_empty())
}

#[test]
fn each_search_finds_a_lost_update_or_refuses_the_runner() {
    type Finds = fn(&Scenario) -> Result<bool, String>;
    let searches: [(Feature, Finds); 6] = [
        (Feature::Frontier, frontier_breaks),
        (Feature::Margin, has_no_margin),
        (Feature::RandomHunt, |it| hunt_finds(it, Strategy::Random)),
        (Feature::PctHunt, |it| hunt_finds(it, Strategy::Pct(3))),
        (Feature::TimedHunt, |it| hunt_finds(it, Strategy::Timed)),
        (Feature::Odds, odds_are_positive),
    ];
    let _guard = exclusive();
    for runner in RUNNERS {
        for (feature, finds) in searches {
            let scenario = lost_update(runner);
            let refusal = scenario.require(feature);
            assert_eq!(refusal.is_ok(), runner.supports(feature), "{feature:?} with {runner:?}");
            assert_eq!(finds(&scenario), refusal.map(|()| true), "{feature:?} with {runner:?}");
        }
    }
}

#[test]
fn the_trace_of_each_runner_replays_guards_and_shrinks() {
    let _guard = exclusive();
    for runner in RUNNERS {
        let (scenario, out) = (lost_update(runner), tempfile::tempdir().unwrap());
        assert_eq!(command_line(&scenario, "check lost --out", out.path()), Exit::Falsified, "{runner:?}");
        let mut files = std::fs::read_dir(out.path()).unwrap().map(|file| file.unwrap().path());
        let trace = files.find(|file| file.extension().is_some_and(|it| it == "trace")).unwrap();
        assert_eq!(command_line(&scenario, "replay", &trace), Exit::AsExpected, "{runner:?}");
        assert_eq!(command_line(&scenario, "replay --guard", &trace), Exit::Falsified, "{runner:?}");
        let shrink = format!("shrink --out {}", out.path().join("shrunk").display());
        assert_eq!(command_line(&scenario, &shrink, &trace), Exit::AsExpected, "{runner:?}");
        if !runner.supports(Feature::RealReplay) {
            assert_eq!(command_line(&scenario, "replay --real", &trace), Exit::BadInput, "{runner:?}");
        }
    }
}

#[test]
fn a_closure_that_needs_a_process_gets_no_answer_where_it_cannot_have_one() {
    async fn blocks(host: Context) -> std::io::Result<()> {
        let mut redis = TcpStream::connect(host.redis_url().trim_start_matches("redis://"))?;
        redis.write_all(b"*1\r\n$4\r\nPING\r\n")?;
        redis.read_exact(&mut [0; 7])
    }
    let _guard = exclusive();
    let at_its_start = || scenario("thread").redis().clients(2, async |_| tokio::task::spawn_blocking(|| ()).await);
    let later = || {
        scenario("blocks").redis().clients(2, async |host: Context| {
            production_code(host.clone()).await.unwrap();
            blocks(host).await
        })
    };
    for answer in [odds_are_positive, |scenario: &Scenario| hunt_finds(scenario, Strategy::Timed)] {
        Message::new("client starts a thread", answer(&at_its_start().serializable()).unwrap_err());
        // The serial orders run under the shared clock. If one comes first, it moves the closure to a process.
        let refusal = answer(&later().serializable()).unwrap_err();
        assert!(refusal.starts_with("blocking call") || refusal.contains("a process runs only under"), "{refusal}");
    }
}

#[test]
fn a_library_call_is_refused_in_terms_of_rust() {
    let forked = lost_update(RunnerKind::Forked);
    Message::new("unsupported operation", odds_are_positive(&forked).unwrap_err()).advises("`.check()`");
    let bounded = lost_update(RunnerKind::Hosted).longest_work(SECOND);
    let refusal = hunt_finds(&bounded, Strategy::Timed).unwrap_err();
    assert!(refusal.contains("`.longest_work(…)`"), "{refusal}");
    Message::new("invalid scenario", refusal).advises("`Strategy::Random`");
}
