//! Each user of the clock and each bound on time, with a program that breaks and one that holds.

use std::io::Result;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use overtake_checker::finding::stored::{Replayed, bounded_as, replay};
use overtake_checker::property::no_program_panics;
use overtake_checker::scenario::Policy;
use overtake_checker::story::{Timeline, sentences};
use overtake_checker::{Coverage, Finding, Property, Scenario, Trace, Verdict, scenario};
use overtake_sim::program::Context;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::sleep;

use super::program::one_holder;
use super::wire::{Redis, ZooKeeper};

pub fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

pub fn replays(scenario: &Scenario, trace: &Trace) -> bool {
    let stored = trace.to_string().parse().unwrap();
    matches!(replay(std::slice::from_ref(scenario), &stored).unwrap(), Replayed::Violates(_))
}

#[track_caller]
pub fn breaks(scenario: Scenario) -> Finding {
    let checked = scenario.check();
    let Verdict::Falsified(findings) = checked.verdict else { panic!("{:?}", checked.verdict) };
    assert!(replays(&scenario, &findings[0].trace), "{}", findings[0].trace);
    findings[0].clone()
}

#[track_caller]
pub fn holds(scenario: Scenario) -> Coverage {
    let checked = scenario.check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    checked.coverage.unwrap()
}

pub async fn works(host: &Context) {
    host.mark("holds");
    host.work("work").await;
    host.unmark("holds");
}

/// One client, whose panics are the only violations.
pub fn alone<F: Future<Output = Result<()>> + 'static>(
    client: impl Fn(Context) -> F + Send + Sync + 'static,
) -> Scenario {
    let ends = Property::eventually("it ends", "", |view| view.everybody_is_done());
    scenario("alone").clients(1, client).property(ends.seen_to_fail())
}

/// Two clients try once to take a lock with this TTL.
pub fn lease(millis: u64) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        if redis.call(&format!("SET lock x NX PX {millis}")).await? == "OK" {
            works(&host).await;
        }
        Result::Ok(())
    };
    scenario("lease").redis().clients(2, client).property(one_holder())
}

/// A lock whose value is its deadline, 10 s ahead by the holder's clock.
pub fn stamped_lease() -> Scenario {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
        let held = redis.call(&format!("SET lock {} NX GET", now + 10_000)).await?;
        if held == "nil" || held.parse::<u128>().unwrap() < now {
            works(&host).await;
        }
        Result::Ok(())
    };
    scenario("stamped lease").redis().clients(2, client).property(one_holder())
}

#[test]
fn a_ttl_is_compared_with_the_work() {
    holds(lease(30_000).longest_work(secs(1)));
    let found = breaks(lease(30).longest_work(secs(1)));
    assert!(found.trace.steps.contains(&"time passes until 0.031 s".into()), "{}", found.trace);
}

#[test]
fn work_without_a_length_lasts_as_long_as_the_lease() {
    let coverage = holds(lease(30_000));
    assert_eq!((coverage.leased_work, coverage.pauses, coverage.is_exhaustive), (Some(secs(30)), 0, false));
    assert_eq!(lease(30_000).check().word(), "holds");
}

#[test]
fn a_pause_lasts_two_minutes_unless_stated() {
    let brief = |ttl| lease(ttl).longest_work(Duration::ZERO);
    breaks(brief(119_000).pauses(1));
    holds(brief(120_000).pauses(1));
    holds(brief(119_000).longest_pause(secs(119)));
}

/// The table under "Bounds" in `docs/time.md`.
#[test]
fn the_example_of_the_manual_has_its_verdicts() {
    holds(lease(30_000));
    breaks(lease(30_000).longest_work(secs(40)));
    holds(lease(30_000).longest_work(secs(12)).longest_pause(secs(15)));
    breaks(lease(30_000).pauses(1));
    breaks(lease(30_000).key_expiries(1));
}

#[test]
fn a_key_expiry_still_strikes_at_any_moment() {
    breaks(lease(30_000).longest_work(Duration::ZERO).key_expiries(1));
}

#[test]
fn the_start_window_bounds_late_starts() {
    let long = || lease(5_000).longest_work(secs(60));
    holds(long().start_window(secs(5)));
    breaks(long().start_window(secs(6)));
}

#[test]
fn the_horizon_bounds_runs() {
    let long = || lease(5_000).longest_work(secs(60));
    assert_eq!(holds(long().horizon(secs(4))).horizon, Some(secs(4)));
    breaks(long().horizon(secs(6)));
}

#[test]
fn a_skewed_clock_misjudges_a_deadline() {
    holds(stamped_lease().longest_work(secs(5)).clock_skew(secs(4)));
    breaks(stamped_lease().longest_work(secs(5)).clock_skew(secs(6)));
}

#[test]
fn a_client_must_end_within_the_stated_time() {
    let sleeps = || {
        alone(async |host| {
            Redis::connect(&host).await?.call("GET key").await?;
            sleep(secs(10)).await;
            Ok(())
        })
        .redis()
    };
    holds(sleeps().ends_within(secs(10)));
    assert_eq!(breaks(sleeps().ends_within(secs(9))).property, "everybody ends in time");
}

#[test]
fn a_trace_keeps_the_bounds_on_time() {
    let found = breaks(lease(5_000).longest_work(secs(7)).longest_pause(Duration::from_millis(1)));
    let bounded = bounded_as(&[lease(5_000)], &found.trace).unwrap();
    assert_eq!(bounded.time_flags(), ["--longest-pause 1ms", "--longest-work 7s"]);
}

#[test]
fn a_pass_asks_for_the_length_of_work() {
    assert!(holds(lease(30)).help().is_some_and(|help| help.contains(".longest_work(")));
    assert_eq!(holds(lease(30_000).longest_work(secs(1))).help(), None);
}

#[test]
fn a_strict_scenario_needs_an_exhaustive_search() {
    assert!(matches!(lease(30_000).strict().check().verdict, Verdict::Inconclusive(_)));
    let prompt = lease(30_000).start_window(Duration::ZERO).longest_work(Duration::ZERO).strict();
    assert_eq!(prompt.check().word(), "proved");
}

#[test]
fn every_clock_of_redis_and_of_the_client_agrees() {
    let client = async |host: Context| {
        let (mut redis, start, wall) = (Redis::connect(&host).await?, Instant::now(), SystemTime::now());
        redis.call("SET key x PX 10000").await?;
        sleep(secs(3)).await;
        assert_eq!(redis.call("PTTL key").await?, "7000");
        assert_eq!(redis.call("BLPOP list 2").await?, "nil");
        assert_eq!((start.elapsed().as_millis(), wall.elapsed().unwrap().as_millis()), (5000, 5000));
        redis.call("TIME").await?;
        redis.line().await?;
        assert_eq!(redis.line().await?, SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs().to_string());
        Ok(())
    };
    // The times are exact only while requests take none.
    let mut frozen = Policy::default();
    frozen.moving_runs = 0;
    holds(alone(client).redis().with_policy(frozen));
}

#[test]
fn a_push_and_a_timeout_of_one_instant_come_in_both_orders() {
    let never_gets = |reply: &'static str, push_after: u64| {
        let pops = move |host: Context| async move {
            assert_ne!(Redis::connect(&host).await?.call("BRPOPLPUSH jobs taken 1").await?, reply);
            Result::Ok(())
        };
        let pushes = move |host: Context| async move {
            let mut redis = Redis::connect(&host).await?;
            sleep(Duration::from_millis(push_after)).await;
            redis.call("RPUSH jobs job").await.map(drop)
        };
        let both = scenario("tie").redis().client("pops", pops).client("pushes", pushes);
        both.start_window(Duration::ZERO).property(no_program_panics())
    };
    breaks(never_gets("job", 1000));
    breaks(never_gets("nil", 1000));
    holds(never_gets("job", 1001));
    holds(never_gets("nil", 999));
}

#[test]
fn memcached_expires_items() {
    let finds_it_after = |seconds| {
        alone(move |host| async move {
            let mut server = tokio::net::TcpStream::connect(&host.memcached_addresses()[0]).await?;
            server.write_all(b"set key 0 5 1\r\nx\r\n").await?;
            server.read_exact(&mut [0; 8]).await?;
            sleep(secs(seconds)).await;
            server.write_all(b"get key\r\n").await?;
            assert_eq!(server.read_u8().await?, b'V');
            Ok(())
        })
        .memcached(1)
    };
    holds(finds_it_after(3));
    breaks(finds_it_after(6));
}

#[test]
fn heartbeats_keep_a_session_alive() {
    let pings_every = |seconds| {
        alone(move |host| async move {
            let mut zookeeper = ZooKeeper::connect(&host, secs(6)).await?;
            zookeeper.create_ephemeral("/lock").await?;
            for _ in 0..5 {
                sleep(secs(seconds)).await;
                zookeeper.ping().await?;
            }
            zookeeper.delete("/lock").await.map(drop)
        })
        .zookeeper()
    };
    holds(pings_every(2));
    breaks(pings_every(7));
    holds(pings_every(2).longest_pause(secs(3)));
    breaks(pings_every(2).longest_pause(secs(5)));
}

#[test]
fn a_heartbeat_renews_a_session_that_a_delayed_request_has_kept_alive() {
    let client = |host: Context| async move {
        let start = tokio::time::Instant::now();
        let run = async {
            let mut zookeeper = ZooKeeper::connect(&host, secs(5)).await?;
            zookeeper.create_ephemeral("/lock").await?;
            // Only a delay of the first request lets the session live until the heartbeat.
            tokio::time::sleep_until(start + secs(6)).await;
            zookeeper.ping().await?;
            sleep(secs(4)).await;
            zookeeper.exists("/lock").await
        };
        assert!(run.await.is_err(), "the session is alive");
    };
    let session = || scenario("delayed").zookeeper().clients(1, client).property(no_program_panics());
    holds(session());
    breaks(session().longest_pause(secs(2)));
}

#[test]
fn ready_tasks_run_in_another_order() {
    let race = || {
        alone(async |host| {
            host.work("work").await;
            let (sender, mut order) = tokio::sync::mpsc::unbounded_channel();
            for (task, sender) in [sender.clone(), sender].into_iter().enumerate() {
                tokio::spawn(async move { sender.send(task) });
            }
            assert_eq!(order.recv().await, Some(0));
            Ok(())
        })
        .redis()
    };
    breaks(race());
    assert!(!holds(race().reorderings(0).longest_work(Duration::ZERO)).is_exhaustive);
}

#[test]
fn a_pass_does_not_mention_random_numbers_if_no_client_draws_any() {
    let worker = alone(async |host| {
        host.work("work").await;
        Ok(())
    });
    let coverage = holds(worker.redis().longest_work(Duration::ZERO));
    assert_eq!(coverage.random_streams, 0);
    assert!(!coverage.lines().concat().contains("random"), "{:?}", coverage.lines());
}

#[test]
fn bytes_of_the_size_of_a_hashers_keys_count_as_sampled() {
    let draws = alone(async |host| {
        getrandom::fill(&mut [0; 64]).unwrap();
        host.work("work").await;
        Ok(())
    });
    let coverage = holds(draws.redis().longest_work(Duration::ZERO));
    assert!(!coverage.is_exhaustive && coverage.random_streams == 2, "{:?}", coverage.lines());
}

#[test]
fn random_streams_include_the_extremes() {
    for extreme in [0, 999] {
        let draws = alone(move |host| async move {
            host.work("work").await;
            assert_ne!((u64::from(getrandom::u32().unwrap()) * 1000) >> 32, extreme);
            Ok(())
        });
        breaks(draws.redis());
    }
}

#[test]
fn each_attempt_may_use_a_fresh_token() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        while redis.call(&format!("SET lock {} NX PX 30000", uuid::Uuid::new_v4())).await? == "nil" {
            sleep(Duration::from_millis(100)).await;
        }
        works(&host).await;
        redis.call("DEL lock").await.map(drop)
    };
    holds(scenario("fresh tokens").redis().clients(2, client).property(one_holder()));
    breaks(scenario("fresh tokens").redis().clients(2, client).property(one_holder()).longest_work(secs(31)));
}

#[test]
fn an_endless_worker_holds_up_to_a_stated_depth() {
    let worker = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        while redis.call("INCR done").await? != "40" {}
        host.mark("holds");
        Result::Ok(())
    };
    let never = Property::always("never 40", "", |view| match view.client(0).is_marked("holds") {
        true => Err("it has counted to 40".into()),
        false => Ok(()),
    });
    let counts = scenario("counts").redis().clients(1, worker).property(never.seen_to_fail());
    breaks(counts.clone());
    assert_eq!(holds(counts.depth(20).even_without(&["holds"])).depth, Some(20));
}

#[test]
fn a_poller_that_never_succeeds_violates_liveness() {
    let polls = alone(async |host| {
        let mut redis = Redis::connect(&host).await?;
        while redis.call("GET ready").await? == "nil" {
            sleep(secs(1)).await;
        }
        Ok(())
    });
    assert!(breaks(polls.redis()).because.contains("only keep polling"));
}

#[test]
fn a_timeline_shows_times_and_folds_polls() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        while redis.call("SET lock x NX PX 30000").await? == "nil" {
            sleep(Duration::from_millis(700)).await;
        }
        works(&host).await;
        Result::Ok(())
    };
    let lock = scenario("polls").redis().clients(2, client).property(one_holder());
    let checked = lock.start_window(Duration::ZERO).longest_work(Duration::ZERO).pauses(1).check();
    let Verdict::Falsified(findings) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    let timeline = Timeline::new(&checked.world, &findings[0].taken, 0, &findings[0].because).text(120);
    for part in ["time", "30.001 s", "✕ pauses", "repeats SET", "41 times"] {
        assert!(timeline.contains(part), "{part:?} is missing in\n{timeline}");
    }
    let story = sentences(&checked.world, &findings[0].taken, 0);
    assert!(story.len() < 20 && story.iter().any(|it| it.contains("pauses, as in a Full GC")), "{story:#?}");
}

#[test]
fn a_client_that_counts_forever_gets_a_verdict() {
    let counts = |host: Context| async move {
        for count in 0u64.. {
            host.mark_with("count", &count.to_string());
            host.work("work").await;
        }
    };
    let coverage = holds(scenario("counts").redis().clients(1, counts).property(no_program_panics()));
    assert!(coverage.depth >= Some(16) && !coverage.is_exhaustive, "{coverage:?}");
}

#[test]
fn a_stated_length_is_covered_beside_a_busy_rival() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        while redis.call("SET lock x NX PX 30000").await? == "nil" {
            redis.call("INCR attempts").await?;
            sleep(secs(1)).await;
        }
        works(&host).await;
        redis.call("DEL lock").await.map(drop)
    };
    let lock = scenario("counts attempts").redis().clients(2, client).property(one_holder());
    let lock = lock.start_window(Duration::ZERO).longest_work(secs(60));
    breaks(lock.clone());
    assert_eq!(holds(lock.depth(16)).cut_in_wait, Some(secs(5)));
}

#[test]
fn a_client_may_start_late_in_stated_work_with_many_heartbeats() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        if redis.call("SET lock x NX PX 30000").await? == "OK" {
            let ticks = async {
                loop {
                    sleep(Duration::from_millis(20)).await;
                }
            };
            tokio::select! { biased; () = works(&host) => {}, () = ticks => {} }
        }
        Result::Ok(())
    };
    breaks(scenario("ticks").redis().clients(2, client).property(one_holder()).longest_work(secs(40)));
}

#[test]
fn work_ends_between_two_thresholds_of_the_client() {
    let renews_late = |host: Context| async move {
        let (mut redis, start) = (Redis::connect(&host).await?, Instant::now());
        if redis.call("SET lock x NX PX 30000").await? == "OK" {
            host.mark("holds");
            host.work("fetch").await;
            if start.elapsed() > secs(20) {
                redis.call("PEXPIRE lock 30000").await?;
            }
            sleep(secs(15)).await;
            host.unmark("holds");
        }
        Result::Ok(())
    };
    let lock = scenario("renews late").redis().clients(2, renews_late).property(one_holder());
    holds(lock.clone().longest_work(secs(15)));
    breaks(lock.longest_work(secs(25)));
}

#[test]
fn a_late_start_meets_the_end_of_a_rivals_turn() {
    let limited = |host: Context| async move {
        sleep(secs(7)).await;
        let window = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() / 10;
        if Redis::connect(&host).await?.call(&format!("INCR window:{window}")).await? == "1" {
            host.mark("holds");
            sleep(secs(5)).await;
            host.unmark("holds");
        }
        Result::Ok(())
    };
    breaks(scenario("fixed windows").redis().clients(2, limited).property(one_holder()));
}

#[test]
fn symmetry_does_not_hide_a_goal_that_names_one_client() {
    async fn race(host: Context) -> Result<()> {
        if Redis::connect(&host).await?.call("SET winner x NX").await? == "OK" {
            host.mark("won");
        }
        Ok(())
    }
    for slot in 0..2 {
        let wins = Property::eventually("it wins", "", move |view| view.client(slot).is_marked("won"));
        scenario("a race").redis().clients(2, race).property(wins).falsify("it wins");
    }
}

#[test]
fn a_violation_replays_if_its_work_ends_at_the_bound_on_idle_instants() {
    let worker = async |host: Context| {
        let (mut redis, start) = (Redis::connect(&host).await?, Instant::now());
        host.work("work").await;
        redis.call("SET done 1").await?;
        assert!(start.elapsed() < secs(1), "the work was slow");
        Result::Ok(())
    };
    let poller = async |host: Context| {
        let mut redis = Redis::connect(&host).await?;
        while redis.call("GET done").await? == "nil" {
            sleep(Duration::from_millis(50)).await;
        }
        Result::Ok(())
    };
    let both = scenario("a poller").redis().client("worker", worker).client("poller", poller);
    let finding = breaks(both.start_window(Duration::ZERO).property(no_program_panics()));
    assert!(finding.because.contains("the work was slow"), "{}", finding.because);
}
