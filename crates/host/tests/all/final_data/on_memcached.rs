use async_memcached::{AsciiProtocol, Client, Error};
use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;

use super::*;

async fn connect(host: &Context) -> Result<Client, Error> {
    Client::new(format!("tcp://{}", host.memcached_addresses()[0])).await
}

async fn read(client: &mut Client) -> Result<u64, Error> {
    let data = client.get("n").await?.and_then(|item| item.data);
    Ok(data.map_or(0, |data| String::from_utf8(data).unwrap().parse().unwrap()))
}

fn counter(is_atomic: bool, ttl: Option<i64>) -> Scenario {
    let setup = move |host: Context| async move { connect(&host).await?.set("n", "10", ttl, None).await };
    scenario("a counter").memcached(1).setup(setup).clients(2, move |host: Context| async move {
        let mut client = connect(&host).await?;
        if is_atomic {
            _ = client.increment("n", 1).await;
            return Ok(());
        }
        let next = (read(&mut client).await? + 1).to_string();
        client.set("n", &*next, ttl, None).await
    })
}

async fn is_twelve(host: Context) -> Result<(), Error> {
    assert_eq!(read(&mut connect(&host).await?).await?, 12);
    Ok(())
}

#[test]
fn a_lost_update_is_found() {
    for ttl in [None, Some(60)] {
        assert_contains(&violates(SERIAL, counter(false, ttl).serializable()), "11");
        passes(counter(true, ttl).serializable());
    }
    passes(counter(false, None).serializable().ignoring("?"));
    violates(CHECK, counter(false, None).final_check(is_twelve));
    passes(counter(true, None).final_check(is_twelve));
}

#[test]
fn items_may_vanish() {
    assert_contains(&passes(counter(true, None).evictions(1).serializable()), "items that may be evicted (n)");
    assert_contains(&passes(counter(true, Some(60)).key_expiries(1).serializable()), "data that expires (n)");
}

#[test]
fn a_client_that_resets_a_counter_and_restores_its_value_has_written() {
    let seeds = |is_blind: bool| {
        let client = move |host: Context| async move {
            let mut client = connect(&host).await?;
            match client.get("n").await? {
                None if is_blind => client.set("n", "0", None, None).await?,
                None => _ = client.add("n", "0", None, None).await,
                Some(_) => {}
            }
            client.increment("n", 1).await.map(drop)
        };
        scenario("a seeded counter").memcached(1).clients(2, client).serializable()
    };
    violates(SERIAL, seeds(true));
    passes(seeds(false));
}
