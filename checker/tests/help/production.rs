//! Messages about production code.

use std::io::Write;
use std::net::TcpListener;
use std::task::{self, Waker};

use overtake_checker::Scenario;
use overtake_sim::program::{Context, Program};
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
fn pauses_are_not_stated() {
    let gets = || sends(&["GET", "key"]);
    provoke("timeouts not configured", gets())
        .falsified_by("`.pauses(1)`", gets().pauses(1))
        .proved_by("`.pauses(0)`", gets().pauses(0));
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
    provoke("pause without key expiry", lease().pauses(1).key_expiries(0))
        .proved_by("`.key_expiries(1)`", lease().pauses(1).key_expiries(1));
}

#[test]
fn a_server_is_missing() {
    let case = |scenario: Scenario, advice, fix: fn(Scenario) -> Scenario| {
        provoke("missing server", scenario.clone()).proved_by(advice, fix(scenario));
    };
    case(one(async |host| drop(host.redis_url())), "`.redis()`", Scenario::redis);
    case(one(async |host| drop(host.memcached_addresses())), "`.memcached(1)`", |it| it.memcached(1));
    case(one(async |host| drop(host.zookeeper_address())).redis(), "`.zookeeper()`", Scenario::zookeeper);
    #[cfg(feature = "mongodb")]
    case(one(async |host| drop(host.mongodb_url())), "`.mongodb()`", Scenario::mongodb);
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

#[test]
fn a_client_blocks() {
    let blocks = one(async |host| drop(redis::Client::open(host.redis_url()).unwrap().get_connection()));
    provoke("blocking call", blocks.redis().pauses(0)).proved_by("asynchronous client", sets_a_key());
}

#[test]
fn a_client_leaves_the_sandbox() {
    provoke("client starts a thread", one(async |_| _ = tokio::task::spawn_blocking(|| ()).await).redis())
        .proved_by("`tokio::spawn`", one(async |_| _ = tokio::spawn(async {}).await).redis());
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
fn a_loop_ends_after_many_iterations() {
    async fn polls(host: Context, attempts: usize) {
        let mut connection = connect(host.redis_url()).await;
        for _ in 0..attempts {
            if connection.exists("key").await.unwrap() {
                return;
            }
            tokio::time::sleep(SECOND / 20).await;
        }
        panic!("gave up");
    }
    let retries = |attempts| sets_a_key().clients(1, move |host| polls(host, attempts));
    provoke("loop exit not explored", retries(500)).falsified_by("lower the retry limit", retries(2));
    let times_out =
        sets_a_key().clients(1, async |host| tokio::time::timeout(20 * SECOND, polls(host, usize::MAX)).await.unwrap());
    provoke("loop exit not explored", times_out.clone()).falsified_by("`.pauses(1)`", times_out.pauses(1));
}

#[test]
fn a_counter_never_repeats() {
    let counts = |bound: u64| {
        one(move |host| async move {
            for count in 0..bound {
                host.mark_with("count", &count.to_string());
                host.work("work").await;
            }
        })
        .redis()
    };
    provoke("search stopped: behaviour never repeats", counts(u64::MAX)).proved_by("bound each loop", counts(3));
}

#[test]
fn a_log_grows() {
    let logs = |bound: usize| {
        let program = Program::new("logs", move |host: Context| async move {
            let mut log = Vec::new();
            while log.len() < bound && host.choose(2).await == 1 {
                log.push(1u8);
            }
        });
        // A model gets the same message, but only after a far longer search for a repetition.
        one(works).clients_running(1, program.on(overtake_host::machine))
    };
    provoke("client memory never repeats", logs(usize::MAX))
        .proved_by("bound what grows", logs(3))
        .proved_by("`.memory_may_grow()`", logs(usize::MAX).memory_may_grow());
}

#[test]
fn timers_wake_nobody() {
    let every = |seconds: u32| {
        one(move |_| async move {
            let mut timers = Vec::from_iter((1..100).map(|n| Box::pin(tokio::time::sleep(n * seconds * SECOND))));
            for timer in &mut timers {
                _ = timer.as_mut().poll(&mut task::Context::from_waker(Waker::noop()));
            }
            tokio::time::sleep(100 * SECOND).await;
        })
        .redis()
    };
    provoke("checker limit reached", every(1)).proved_by("longer period", every(30));
}
