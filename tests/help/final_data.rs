//! Messages about setup programs and the properties of the final data.

use std::time::Duration;

use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use redis::RedisResult;

use crate::support::*;

async fn sends(host: Context, commands: &str) -> RedisResult<()> {
    let config = redis::AsyncConnectionConfig::new().set_response_timeout(None);
    let client = redis::Client::open(host.redis_url())?;
    let mut connection = client.get_multiplexed_async_connection_with_config(&config).await?;
    for command in commands.split("; ") {
        let words: Vec<_> = command.split(' ').collect();
        redis::cmd(words[0]).arg(&words[1..]).exec_async(&mut connection).await?;
    }
    Ok(())
}

fn one_sends(commands: &'static str) -> Scenario {
    scenario("example").redis().clients(1, move |host| sends(host, commands))
}

#[test]
fn the_setup_fails() {
    let after = |setup| one_sends("INCR n").serializable().setup(move |host| sends(host, setup));
    provoke("setup failed", after("SET n x; INCR n")).proved_by("make the setup succeed", after("SET n 1; INCR n"));
}

#[test]
fn clients_need_each_other() {
    let pair = one_sends("RPUSH x 1; BLPOP y 0").clients(1, |host| sends(host, "RPUSH y 1; BLPOP x 0"));
    provoke("no serial order ends", pair.clone().serializable())
        .proved_by("`.final_check(…)`", pair.final_check(|host| sends(host, "LLEN x")));
}

#[test]
fn no_run_ends() {
    let waits = one_sends("BLPOP x 0").property(overtake_checker::Property::sometimes("it starts", |_| true));
    provoke("vacuous property", waits.serializable()).proved_by("bound", one_sends("BLPOP x 1").serializable());
}

#[test]
fn models_have_no_final_data() {
    provoke("invalid scenario", one(works).serializable()).proved_by("`.redis()`", one_sends("INCR n").serializable());
    provoke("invalid scenario", one(works).setup(works)).proved_by("remove `.setup(…)`", one(works));
    provoke("invalid scenario", one(works).final_check(works)).proved_by("remove `.final_check(…)`", one(works));
}

#[test]
fn nobody_sends_a_request() {
    provoke("no client sends a request", one(works).redis().serializable())
        .proved_by("server's address", one_sends("INCR n").serializable());
}

#[test]
fn a_worker_only_reads() {
    let polls = async |host: Context| {
        while sends(host.clone(), "GET job").await.is_ok() {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    let worker = || one(polls).redis().serializable_if_it_applies().horizon(Duration::from_secs(3)).deny_warnings();
    provoke("no client changes any data", worker()).proved_by("`.read_only()`", worker().read_only());
}
