//! Messages about production code.

use std::io::Write;
use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use overtake_checker::property::no_program_panics;
use overtake_checker::scenario::Policy;
use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use redis::AsyncCommands;
use redis::aio::MultiplexedConnection;

use crate::support::*;

async fn connect(url: String) -> MultiplexedConnection {
    redis::Client::open(url).unwrap().get_multiplexed_async_connection().await.unwrap()
}

fn sends(words: &'static [&'static str]) -> Scenario {
    one(move |host| async move {
        redis::cmd(words[0]).arg(&words[1..]).exec_async(&mut connect(host.redis_url()).await).await.unwrap();
    })
    .redis()
}

fn sets_a_key() -> Scenario {
    sends(&["SET", "key", "1"]).pauses(0)
}

#[test]
fn key_expiries_are_not_stated() {
    let lease = || {
        one(async |host| {
            let client = redis::Client::open(host.redis_url()).unwrap();
            if let Ok(mut connection) = client.get_multiplexed_async_connection().await {
                _ = connection.set_ex::<_, _, ()>("lock", 1, 5).await;
            }
        })
        .redis()
        .pauses(0)
    };
    provoke("key expiry not configured", lease())
        .proved_by("`.key_expiries(1)`", lease().key_expiries(1))
        .proved_by("`.key_expiries(0)`", lease().key_expiries(0));
}

#[test]
fn a_server_is_missing() {
    let reads = |address: fn(&Context)| {
        one(move |host| async move {
            address(&host);
            works(host).await;
        })
    };
    let case = |scenario: Scenario, advice, fix: fn(Scenario) -> Scenario| {
        provoke("missing server", scenario.clone()).proved_by(advice, fix(scenario));
    };
    case(reads(|host| drop(host.redis_url())), "`.redis()`", Scenario::redis);
    case(reads(|host| drop(host.memcached_addresses())), "`.memcached(1)`", |it| it.memcached(1));
    case(reads(|host| drop(host.zookeeper_address())).redis(), "`.zookeeper()`", Scenario::zookeeper);
    #[cfg(feature = "mongodb")]
    case(reads(|host| drop(host.mongodb_url())), "`.mongodb()`", Scenario::mongodb);
    for nodes in [0, 17] {
        provoke("invalid scenario", one(works).memcached(nodes)).proved_by("1 to 16", one(works).memcached(16));
    }
}

#[test]
fn a_client_connects_to_a_real_port() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let outside = one(move |_| async move { drop(connect(format!("redis://{address}")).await) });
    provoke("connection outside the simulation", outside.redis().pauses(0))
        .proved_by("`host.redis_url()`", sets_a_key());
}

/// A client on a runtime of the user's cannot be moved into a process.
fn on_own_runtime(scenario: Scenario) -> Scenario {
    scenario.redis().on_machines(overtake_host::machine)
}

#[test]
fn a_client_initialises_a_static() {
    async fn warms_up(host: Context, is_warm: &AtomicBool) {
        if !is_warm.swap(true, Ordering::Relaxed) {
            host.work("warm up").await;
        }
        host.work("work").await;
    }
    static IS_WARM: AtomicBool = AtomicBool::new(false);
    let own = one(async |host| warms_up(host, &AtomicBool::new(false)).await);
    provoke("client depends on a static", on_own_runtime(one(|host| warms_up(host, &IS_WARM))))
        .proved_by("into the client's closure", on_own_runtime(own));
}

#[test]
fn a_client_has_no_runtime() {
    let sleeps = || one(async |host| _ = tokio::join!(tokio::time::sleep(SECOND), works(host)));
    provoke("missing server", sleeps()).proved_by("`.redis()`", sleeps().redis());
}

#[test]
fn a_client_blocks() {
    let blocks = one(async |host| drop(redis::Client::open(host.redis_url()).unwrap().get_connection()));
    provoke("blocking call", on_own_runtime(blocks).pauses(0)).proved_by("asynchronous client", sets_a_key());
}

#[test]
fn a_client_leaves_the_sandbox() {
    provoke("client starts a thread", on_own_runtime(one(async |_| _ = tokio::task::spawn_blocking(|| ()).await)))
        .proved_by("`tokio::spawn`", one(async |host| _ = tokio::join!(tokio::spawn(async {}), works(host))).redis());
    provoke("client starts a process", one(async |_| _ = std::process::Command::new("true").status()).redis())
        .proved_by("`host.work(", one(works).redis());

    let folder = tempfile::tempdir().unwrap();
    let path = &*Box::leak(folder.path().join("key").into_boxed_path());
    provoke("client changes a file", one(move |_| async move { _ = std::fs::write(path, "1") }).redis())
        .proved_by("on a simulated server", sets_a_key());
}

#[test]
fn a_command_is_not_simulated() {
    provoke("unsupported operation", sends(&["PFADD", "visitors", "ann"]).pauses(0))
        .proved_by("another way", sends(&["SADD", "visitors", "ann"]).pauses(0));
}

#[test]
fn a_pool_is_too_large() {
    let pool = |size| {
        one(move |host| async move {
            let address = host.redis_url().replace("redis://", "");
            let pool = Vec::from_iter((0..size).map(|_| std::net::TcpStream::connect(&address).unwrap()));
            pool.iter().for_each(|mut connection| connection.write_all(b"WATCH key\r\n").unwrap());
            works(host).await;
        })
        .redis()
    };
    provoke("checker limit reached", pool(256)).proved_by("smaller pool", pool(2));
}

#[test]
fn time_is_bounded_in_vain() {
    provoke("invalid scenario", one(works).longest_work(SECOND))
        .proved_by("remove `.longest_work(…)`", one(works))
        .proved_by("`.redis()`", one(works).longest_work(SECOND).redis());
    provoke("invalid scenario", one(works).redis().horizon(u32::MAX * SECOND))
        .proved_by("a shorter time", one(works).redis().horizon(SECOND));
}

#[test]
fn a_strict_scenario_selects_instants() {
    let strict = || sets_a_key().clients(1, works).strict();
    provoke("holds only within bounds", strict())
        .proved_by("`.longest_work(", strict().start_window(Duration::ZERO).longest_work(Duration::ZERO));
}

#[test]
fn a_background_worker_has_a_heartbeat() {
    async fn beats(host: Context) {
        loop {
            host.mark("alive");
            tokio::time::sleep(5 * SECOND).await;
            host.unmark("alive");
            tokio::time::sleep(5 * SECOND).await;
        }
    }
    let with_worker = || one(works).redis().client("worker", beats).background().depth(24);
    provoke("background workers are never idle", with_worker())
        .proved_by("`.idle_time(", with_worker().idle_time(SECOND));
}

#[test]
fn histories_exceed_the_budget() {
    let chooses = || {
        async fn endless(host: Context) {
            loop {
                host.choose(2).await;
            }
        }
        let mut policy = Policy::default();
        policy.required_budget /= 16;
        scenario("example").redis().clients(1, endless).property(no_program_panics()).with_policy(policy)
    };
    provoke("search stopped: budget spent", chooses().depth(20)).proved_by("`.depth(10)`", chooses().depth(10));
}
