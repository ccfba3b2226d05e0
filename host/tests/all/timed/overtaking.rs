//! Clients that send requests to several servers at once.

use std::io::Result;

use futures_util::future::{select_all, try_join_all};
use overtake_checker::property::no_program_panics;
use overtake_checker::{Scenario, Verdict, scenario};
use overtake_sim::program::Context;

use super::features::{breaks, holds, works};
use super::program::one_holder;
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
    assert!(coverage.lines().iter().any(|line| line.starts_with("1 request overtaking")), "{:?}", coverage.lines());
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
