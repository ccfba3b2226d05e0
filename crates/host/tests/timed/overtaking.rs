//! Clients that send requests on several connections at once.

use std::io::Result;

use futures_util::future::{select_all, try_join, try_join_all};
use overtake_checker::property::no_program_panics;
use overtake_checker::scenario::Policy;
use overtake_checker::{Scenario, Verdict, scenario};
use overtake_sim::program::Context;

use super::features::{breaks, holds, replays, secs, works};
use super::program::one_holder;
use super::random_runs::two_tasks;
use super::wire::Redis;

async fn connect_to_all(host: &Context) -> Result<Vec<Redis>> {
    let urls: Vec<_> = (0..host.redis_servers() as u16).map(|server| host.redis_url_of(server)).collect();
    try_join_all(urls.iter().map(|url| Redis::connect_to(url))).await
}

/// Panics if the reply of the last of three servers has come first in this many rounds.
fn races(rounds: usize) -> Scenario {
    let client = move |host: Context| async move {
        let mut wins = 0;
        let mut servers = connect_to_all(&host).await?;
        for _ in 0..rounds {
            let (_, first, rest) = select_all(servers.iter_mut().map(|redis| Box::pin(redis.call("INCR n")))).await;
            try_join_all(rest).await?;
            wins += usize::from(first == 2);
        }
        assert!(wins < rounds);
        Result::Ok(())
    };
    scenario("races").redis_servers(3).clients(1, client).property(no_program_panics())
}

/// Two clients take a lock on three servers, and hold it if so many agree.
fn redlock(quorum: usize) -> Scenario {
    let client = move |host: Context| async move {
        let mut servers = connect_to_all(&host).await?;
        let votes = try_join_all(servers.iter_mut().map(|redis| redis.call("SET lock x NX PX 30000"))).await?;
        if votes.iter().filter(|vote| *vote == "OK").count() >= quorum {
            works(&host).await;
        }
        let granted = servers.iter_mut().zip(votes).filter(|(_, vote)| vote == "OK");
        try_join_all(granted.map(|(redis, _)| redis.call("DEL lock"))).await.map(drop)
    };
    scenario("redlock").redis_servers(3).clients(2, client).property(one_holder())
}

#[test]
fn the_bound_is_raised_by_default() {
    breaks(races(1));
    breaks(races(2));
}

#[test]
fn a_pass_states_the_bound() {
    let coverage = holds(races(2).overtakes(1));
    assert_eq!((coverage.overtakes, coverage.is_exhaustive), (Some(1), false));
    assert!(
        coverage.lines().iter().any(|line| line.ends_with("order of sending, except for 1")),
        "{:?}",
        coverage.lines()
    );
    assert!(matches!(races(1).overtakes(0).strict().check().verdict, Verdict::Inconclusive(_)));
    breaks(races(2).overtakes(2));
}

#[test]
fn a_small_client_is_searched_in_every_order() {
    let client = |host: Context| async move {
        let mut servers = connect_to_all(&host).await?;
        try_join_all(servers.iter_mut().map(|redis| redis.call("INCR n"))).await.map(drop)
    };
    let coverage = holds(scenario("small").redis_servers(3).clients(1, client).property(no_program_panics()));
    assert_eq!((coverage.overtakes, coverage.is_exhaustive), (None, true));
}

#[test]
fn clients_split_the_vote_without_overtaking() {
    breaks(redlock(1).overtakes(0));
    holds(redlock(2).overtakes(0));
}

#[test]
fn a_blocked_request_holds_up_no_other() {
    let client = |host: Context| async move {
        let mut servers = connect_to_all(&host).await?;
        let calls = servers.iter_mut().zip(["BLPOP empty 0", "INCR n"]);
        select_all(calls.map(|(redis, command)| Box::pin(redis.call(command)))).await.0.map(drop)
    };
    holds(scenario("blocked").redis_servers(2).clients(1, client).overtakes(0).property(no_program_panics()));
}

/// One task publishes a value, and another panics if it has not seen that after so many other requests.
fn late_write(requests: usize) -> Scenario {
    let client = move |host: Context| async move {
        let (mut writer, mut reader) = (Redis::connect(&host).await?, Redis::connect(&host).await?);
        let read = async {
            for _ in 1..requests {
                reader.call("GET other").await?;
            }
            reader.call("GET config").await
        };
        assert_ne!(try_join(writer.call("SET config x"), read).await?.1, "nil");
        Result::Ok(())
    };
    scenario("late write").redis().clients(1, client).property(no_program_panics())
}

#[test]
fn requests_to_one_server_are_bounded_too() {
    assert_eq!(holds(late_write(3).overtakes(2)).overtakes, Some(2));
    breaks(late_write(3).overtakes(3));
    breaks(late_write(3));
}

#[test]
fn a_late_reply_needs_one_overtake() {
    let client = |host: Context| async move {
        let (mut reader, mut writer) = (Redis::connect(&host).await?, Redis::connect(&host).await?);
        let cache = std::cell::RefCell::new(String::new());
        let fill = async { reader.call("GET k").await.map(|value| cache.replace(value)) };
        let update = async { writer.call("SET k new").await.map(|_| cache.replace("new".into())) };
        try_join(fill, update).await?;
        assert_eq!(cache.into_inner(), "new");
        Result::Ok(())
    };
    let cache = || scenario("stale cache").redis().clients(1, client).property(no_program_panics());
    holds(cache().overtakes(0));
    breaks(cache());
}

#[test]
fn a_blocked_call_and_a_subscription_on_one_server_hold_up_nothing() {
    let client = |host: Context| async move {
        let [mut listener, mut blocked, mut other] =
            [Redis::connect(&host).await?, Redis::connect(&host).await?, Redis::connect(&host).await?];
        listener.call("SUBSCRIBE news").await?;
        select_all([Box::pin(blocked.call("BLPOP empty 0")), Box::pin(other.call("INCR n"))]).await.0.map(drop)
    };
    let coverage = holds(scenario("blocked").redis().clients(1, client).overtakes(0).property(no_program_panics()));
    assert!(coverage.has_complete_run);
}

fn tasks(requests: usize, change: fn(&mut Policy)) -> Scenario {
    let mut policy = Policy::default();
    change(&mut policy);
    scenario("tasks").redis().clients(1, two_tasks(requests)).property(no_program_panics()).with_policy(policy)
}

#[test]
fn small_and_strict_programs_are_covered_in_every_order() {
    assert_eq!(holds(tasks(4, |_| {})).overtakes, None);
    assert_eq!(holds(tasks(4, |policy| policy.overtake_budget = 0)).overtakes, Some(1));
    let strict = tasks(4, |policy| policy.overtake_budget = 0).strict().check();
    let Verdict::Inconclusive(bounds) = &strict.verdict else { panic!("{:?}", strict.verdict) };
    assert!(bounds.contains("1 reordering") && !bounds.contains("order of sending"), "{bounds}");
}

#[test]
fn a_pass_in_the_order_of_sending_alone_has_a_warning() {
    let expensive = || tasks(4, |policy| policy.first_overtake_budget = 1);
    let checked = expensive().check();
    let [warning] = checked.warnings() else { panic!("{:?}", checked.warnings()) };
    assert_eq!((warning.kind, checked.word()), ("sending-order", "holds"));
    assert!(replays(&expensive(), warning.trace.as_ref().unwrap()));
    breaks(expensive().deny_warnings());
    for stated in [0, 1] {
        assert_eq!(holds(expensive().overtakes(stated).deny_warnings()).overtakes, Some(stated));
    }
}

#[test]
fn a_request_that_a_pause_has_delayed_counts_once() {
    let client = |host: Context| async move {
        let [mut slow, mut other] = [Redis::connect(&host).await?, Redis::connect(&host).await?];
        if tokio::time::timeout(secs(1), slow.call("GETSET flag 1")).await.is_err() {
            let mut reads = Vec::new();
            for _ in 0..4 {
                reads.push(other.call("GET flag").await?);
            }
            assert_ne!(reads, ["nil", "nil", "nil", "1"]);
        }
        Result::Ok(())
    };
    let delayed = scenario("delayed").redis().clients(1, client).pauses(1).property(no_program_panics());
    holds(delayed.clone().overtakes(0));
    breaks(delayed.overtakes(1));
}

/// Closes a pool of connections at once, and then increments a counter. The server must forget each `WATCH`.
fn pool(size: usize) -> Scenario {
    let client = move |host: Context| async move {
        let mut pool = Vec::new();
        for _ in 0..size {
            pool.push(Redis::connect(&host).await?);
            pool.last_mut().unwrap().call("WATCH n").await?;
        }
        let mut last = Redis::connect(&host).await?;
        drop(pool);
        last.call("INCR n").await.map(drop)
    };
    scenario("pool").redis().clients(1, client).property(no_program_panics())
}

#[test]
fn a_burst_of_connections_keeps_its_order_unless_overtakes_are_stated() {
    let has_one_order = |scenario| holds(scenario).lines().iter().any(|line| line.ends_with("they keep their order"));
    assert!(has_one_order(pool(4)));
    assert!(!has_one_order(pool(3)));
    assert!(!has_one_order(pool(4).overtakes(1)));
}
