//! Built-in properties on production code, with a mutant for each server.

use async_memcached::{AsciiProtocol, Client, Error, MetaProtocol, Status};
use overtake_checker::{Scenario, scenario};
use overtake_models::properties::{
    linearizable, no_key_without_item, nobody_takes_anothers_key, what_was_added_is_there_once,
};
use overtake_sim::program::Context;
use redis::RedisResult;

/// Properties must see the data of an item, not the flags that a serializer attaches to it.
const CLIENT_FLAGS: u32 = 16;

#[derive(Clone, Copy)]
enum Release {
    Unconditional,
    IfStillOwned,
}

async fn memcached(host: &Context, node: usize) -> Result<Client, Error> {
    Client::new(format!("tcp://{}", host.memcached_addresses()[node])).await
}

async fn memcached_lock(host: Context, release: Release) -> Result<(), Error> {
    let mut client = memcached(&host, 0).await?;
    let token = uuid::Uuid::new_v4().to_string();
    match client.add("lock", &*token, Some(30), None).await {
        Err(Error::Protocol(Status::NotStored)) => return Ok(()),
        added => added?,
    }
    let deleted = match release {
        Release::Unconditional => client.delete("lock").await,
        Release::IfStillOwned => {
            let item = client.meta_get("lock", false, None, Some(&["v", "c"])).await?;
            let Some(own) = item.filter(|item| item.data.as_deref() == Some(token.as_bytes())) else { return Ok(()) };
            let unchanged = format!("C{}", own.cas.expect("the version was requested"));
            client.meta_delete("lock", false, None, Some(&[&unchanged])).await.map(drop)
        }
    };
    match deleted {
        Err(Error::Protocol(Status::NotFound | Status::Exists)) => Ok(()),
        other => other,
    }
}

#[test]
fn deleting_anothers_lock_in_memcached_is_found() {
    let lock = |release| {
        let server = scenario("a lock in memcached").memcached(1).key_expiries(1).pauses(0);
        server.clients(2, move |host| memcached_lock(host, release)).property(nobody_takes_anothers_key())
    };
    let finding = lock(Release::Unconditional).falsify("nobody takes another's key");
    assert!(finding.because.contains("has deleted `lock`"), "{}", finding.because);
    lock(Release::IfStillOwned).prove();
}

fn with_group_properties(scenario: Scenario) -> Scenario {
    scenario.pauses(0).properties([no_key_without_item("group"), what_was_added_is_there_once("group")])
}

async fn add_in_redis(host: Context, commands: [&str; 2]) -> RedisResult<()> {
    let mut connection = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    for command in commands.iter().flat_map(|commands| commands.split("; ")) {
        let words: Vec<&str> = command.split(' ').collect();
        redis::cmd(words[0]).arg(&words[1..]).exec_async(&mut connection).await?;
    }
    host.mark_with("added", "item");
    Ok(())
}

#[test]
fn groups_are_checked_in_redis() {
    let group = |commands| {
        with_group_properties(scenario("a group in Redis").redis().clients(1, move |host| add_in_redis(host, commands)))
    };
    for add in ["RPUSH group item", "SADD group item", "ZADD group 1 item", "HSET group item 1", "APPEND group item,"] {
        group(["SET item 1", add]).prove();
        group([add, "SET item 1"]).falsify("no key of a group without an item");
    }
    group(["SET item 1", r#"SET group ["item"]"#]).prove();
    group(["SELECT 2; SET item 1", "SADD group item"]).prove();
    group(["SET item 1", "SELECT 2; SADD group item"]).falsify("no key of a group without an item");
    let twice = group(["SET item 1; SADD group item", "SELECT 2; SADD group other"]);
    assert!(overtake_checker::check(&twice, &Default::default()).unwrap_err().contains("in several Redis"));
    group(["SET item 1", "RPUSH group item item"]).falsify("what was added is in the group once");
}

#[test]
fn groups_are_checked_on_any_memcached_node() {
    for node in 0..2 {
        let group = |keys: [&'static str; 2]| {
            let servers = with_group_properties(scenario("a group in memcached").memcached(2));
            servers.clients(1, move |host: Context| async move {
                let mut client = memcached(&host, node).await?;
                for key in keys {
                    client.set(key, "item", None, Some(CLIENT_FLAGS)).await?;
                }
                host.mark_with("added", "item");
                Ok::<_, Error>(())
            })
        };
        group(["item", "group"]).prove();
        group(["group", "item"]).falsify("no key of a group without an item");
    }
}

#[test]
fn an_eviction_costs_memcached_its_linearizability() {
    let server = scenario("a counter in memcached").memcached(1).pauses(0).property(linearizable());
    let counter = server.clients(1, |host: Context| async move {
        let mut client = memcached(&host, 0).await?;
        client.set("count", "1", None, Some(CLIENT_FLAGS)).await?;
        let _ = client.increment("count", 1).await;
        client.get("count").await.map(drop)
    });
    counter.prove();
    counter.evictions(1).falsify("calls are linearizable");
}
