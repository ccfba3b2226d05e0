//! Confirms two margins on real servers, by stopping the holder for clearly less and for clearly more.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::time::Duration;

use overtake::{Context, RealServers};
use zookeeper_client::{Acls, Client, CreateMode};

use super::{Outcome, locks, survived, watchdog, zookeeper};

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

/// Whether a rival gets the lock while the holder's only thread, with its heartbeats and renewals, is stopped.
fn is_overtaken(servers: &RealServers, pause: Duration, lock: fn(&Context, &dyn Fn()) -> Outcome) -> bool {
    let (is_stopped, overtaken, (has_lock, holder)) = (AtomicBool::new(false), AtomicBool::new(false), channel());
    std::thread::scope(|scope| {
        scope.spawn(|| {
            _ = lock(&servers.clone().host(), &|| {
                is_stopped.store(true, Ordering::SeqCst);
                has_lock.send(()).unwrap();
                std::thread::sleep(pause);
                is_stopped.store(false, Ordering::SeqCst);
            });
        });
        holder.recv_timeout(Duration::from_secs(60)).expect("the holder gets the lock");
        let looks = || overtaken.store(is_stopped.load(Ordering::SeqCst), Ordering::SeqCst);
        while lock(&servers.clone().host(), &looks).is_err() {
            std::thread::sleep(Duration::from_millis(100));
        }
    });
    overtaken.into_inner()
}

fn confirm(name: &str, servers: &RealServers, lock: fn(&Context, &dyn Fn()) -> Outcome) {
    let (scenario, lease) = locks().into_iter().find(|(scenario, _)| scenario.name().starts_with(name)).unwrap();
    let (margin, lease) = (survived(&scenario), Duration::from_secs(lease));
    assert!(!margin.is_zero() && margin <= lease, "{margin:?}");
    assert!(!is_overtaken(servers, margin / 3, lock));
    assert!(is_overtaken(servers, 2 * lease, lock));
}

#[test]
#[ignore = "needs a real server"]
fn the_margin_of_a_lock_in_redis() {
    let (_server, port) = block_on(crate::real::server());
    let servers = RealServers { redis: vec![format!("redis://127.0.0.1:{port}")], ..Default::default() };
    confirm("a watchdog", &servers, |host, hold| block_on(watchdog(host, async || hold())));
}

#[test]
#[ignore = "needs a real server: ZOOKEEPER=127.0.0.1:2181"]
fn the_margin_of_a_lock_in_zookeeper() {
    let address = std::env::var("ZOOKEEPER").expect("this test needs a server in ZOOKEEPER");
    let open = CreateMode::Persistent.with_acls(Acls::anyone_all());
    _ = block_on(async { Client::connect(&address).await.unwrap().create("/lock", b"", &open).await });
    let servers = RealServers { zookeeper: Some(address), ..Default::default() };
    confirm("zookeeper-client 0.8.1, 6 s", &servers, |host, hold| {
        block_on(zookeeper(host, Duration::from_secs(6), async || hold()))
    });
}
