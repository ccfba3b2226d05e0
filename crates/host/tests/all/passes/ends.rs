//! Clients that end are followed to their end, and a pass names those that do not.

use overtake_checker::Property;
use tokio::time::sleep;

use super::*;
use crate::wire::ZooKeeper;

fn everybody_ends() -> Property {
    Property::eventually("everybody ends", "", |view| view.everybody_is_done()).seen_to_fail()
}

async fn reads_and_loses(host: Context, reads: usize) -> Result<()> {
    let mut redis = Redis::connect(&host).await?;
    for _ in 0..reads {
        redis.call("GET setting").await?;
    }
    lose_an_update(&host).await
}

#[test]
fn a_path_that_only_a_later_client_takes_is_followed_too() {
    let scenario = on_redis(3, |host| async move {
        match send(&host, "SETNX first 1").await?.as_str() {
            "1" => Ok(()),
            _ => reads_and_loses(host, 40).await,
        }
    });
    assert!(violation(&scenario.serializable()).because.contains("count is \"1\", and would be \"2\""));
}

#[test]
fn an_endless_worker_passes_within_its_depth_and_reaches_no_goal() {
    let worker = on_redis(1, |host| async move {
        loop {
            send(&host, "INCR count").await?;
            sleep(SECOND).await;
        }
    });
    let at_most = |limit| {
        move |view: &overtake_sim::world::View<'_>| match view.redis("count").and_then(|it| it.parse::<u32>().ok()) {
            Some(count) if count >= limit => Err("it is too high".into()),
            _ => Ok(()),
        }
    };
    let is_large = Property::eventually("the count is large", "", move |view| at_most(1_000_000)(view).is_err());
    let coverage = pass(&worker.clone().property(is_large.seen_to_fail())).coverage.unwrap();
    assert_eq!(coverage.endless, ["client 1"]);
    assert!(coverage.untested.contains(&"the count is large") && !coverage.has_complete_run, "{coverage:?}");
    assert!(coverage.reservation().unwrap().ends_with("steps: client 1 is an endless worker"));
    assert_eq!(violation(&worker.always("it is small", at_most(5))).property, "it is small");
}

#[test]
fn a_stated_depth_that_cuts_every_run_is_a_reservation() {
    let scenario = on_redis(2, |host| reads_and_loses(host, 10)).property(everybody_ends());
    let cut = pass(&scenario.clone().depth(4)).coverage.unwrap();
    assert_eq!(cut.reservation().as_deref(), Some("only for the first 4 steps: no run has ended"));
    assert!(cut.untested.contains(&"everybody ends"));
    let whole = pass(&scenario).coverage.unwrap();
    assert_eq!((whole.reservation(), whole.untested), (None, vec![]));
}

#[test]
fn a_client_with_a_distant_timer_does_not_wait_forever() {
    let lingers = |seconds: Option<u32>| {
        on_redis(1, move |host| async move {
            let mut redis = Redis::connect(&host).await?;
            let heartbeats = async {
                loop {
                    redis.call("GET a").await?;
                    sleep(SECOND).await;
                }
            };
            let Some(seconds) = seconds else { return heartbeats.await };
            tokio::time::timeout(seconds * SECOND + SECOND / 2, heartbeats).await.unwrap_or(Ok(()))
        })
        .property(everybody_ends())
    };
    assert!(pass(&lingers(Some(4_000))).coverage.unwrap().has_complete_run);
    assert_eq!(violation(&lingers(None)).property, "everybody ends");
}

#[test]
fn a_session_does_not_hide_a_distant_timer() {
    let lingers = |seconds: Option<u32>| {
        let client = move |host: Context| async move {
            let mut zookeeper = ZooKeeper::connect(&host, 6 * SECOND).await?;
            zookeeper.exists("/").await?;
            let heartbeats = async {
                loop {
                    sleep(SECOND).await;
                    zookeeper.ping().await?;
                }
            };
            let Some(seconds) = seconds else { return heartbeats.await };
            tokio::time::timeout(seconds * SECOND + SECOND / 2, heartbeats).await.unwrap_or(Result::Ok(()))
        };
        scenario("example").zookeeper().clients(1, client).property(everybody_ends())
    };
    assert!(pass(&lingers(Some(3_000))).coverage.unwrap().has_complete_run);
    assert_eq!(violation(&lingers(None)).property, "everybody ends");
}

#[test]
fn a_failure_without_a_rival_is_no_race() {
    let fails_if = |count: &'static str| {
        on_redis(2, move |host| async move {
            if send(&host, "INCR count").await? == count { Err(std::io::Error::other("no luck")) } else { Ok(()) }
        })
        .serializable()
        .check()
    };
    let (alone, second) = (fails_if("1"), fails_if("2"));
    assert!(alone.failure_alone().unwrap().contains("client 1 fails even when it runs alone"));
    assert!(matches!(second.verdict, Verdict::Falsified(_)) && second.failure_alone().is_none());
}

#[cfg(target_arch = "x86_64")]
#[test]
fn only_an_endless_process_is_followed_less_far_to_save_cost() {
    use overtake_checker::property::no_program_fails;

    let policy = |required_budget| {
        let mut policy = overtake_checker::scenario::Policy::default();
        (policy.required_budget, policy.endless_budget, policy.depth_budget) = (required_budget, 1, 0);
        policy
    };
    let worker = on_redis(1, |host| async move {
        let mut redis = Redis::connect(&host).await?;
        loop {
            redis.call("INCR count").await?;
            sleep(SECOND).await;
        }
    });
    let worker = worker.property(no_program_fails()).in_processes();
    let lowered = pass(&worker.clone().with_policy(policy(100_000))).coverage.unwrap();
    assert_eq!(lowered.depth, Some(16));
    assert!(lowered.lines().iter().any(|line| line.starts_with("fewer steps than the usual 32")), "{lowered:?}");
    assert_eq!(pass(&worker.depth(32).with_policy(policy(100_000))).coverage.unwrap().depth, Some(32));

    let ends = on_redis(2, |host| reads_and_loses(host, 2)).property(no_program_fails()).in_processes();
    assert!(pass(&ends.clone().with_policy(policy(100_000))).coverage.unwrap().has_complete_run);
    assert!(matches!(ends.with_policy(policy(1)).check().verdict, Verdict::Inconclusive(_)));
}

#[test]
fn a_client_that_sleeps_and_then_hangs_waits_forever() {
    let hangs = on_redis(2, async |host| {
        send(&host, "GET key").await?;
        tokio::time::sleep(SECOND).await;
        std::future::pending().await
    });
    let finding = hangs.property(everybody_ends()).falsify("everybody ends");
    assert!(finding.trace.to_string().contains("timer runs out"), "{}", finding.trace);
}
