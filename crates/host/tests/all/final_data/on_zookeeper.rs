use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use tokio_zookeeper::{Acl, CreateMode, ZooKeeper};

use super::*;

#[derive(Clone, Copy, PartialEq)]
enum Guard {
    None,
    Version,
    TryLock,
}

async fn connect(host: &Context) -> ZooKeeper {
    ZooKeeper::connect(&host.zookeeper_address().parse().unwrap()).await.unwrap().0
}

async fn create(zk: &ZooKeeper, path: &str, data: &'static str, mode: CreateMode) -> Option<String> {
    zk.create(path, data.as_bytes(), Acl::open_unsafe(), mode).await.unwrap().ok()
}

async fn read(zk: &ZooKeeper) -> (u32, i32) {
    let (data, stat) = zk.get_data("/n").await.unwrap().expect("the counter");
    (String::from_utf8(data).unwrap().parse().unwrap(), stat.version)
}

async fn increments(host: Context, guard: Guard) {
    let zk = connect(&host).await;
    if guard == Guard::TryLock {
        create(&zk, "/lock", "", CreateMode::Persistent).await;
        let own = create(&zk, "/lock/n-", "", CreateMode::EphemeralSequential).await.unwrap();
        if zk.get_children("/lock").await.unwrap().unwrap().iter().any(|node| format!("/lock/{node}") < own) {
            return;
        }
    }
    let (count, version) = read(&zk).await;
    let version = (guard == Guard::Version).then_some(version);
    _ = zk.set_data("/n", version, (count + 1).to_string().into_bytes()).await.unwrap();
}

fn counter(guard: Guard) -> Scenario {
    let setup = async |host: Context| {
        let zk = connect(&host).await;
        create(&zk, "/n", "10", CreateMode::Persistent).await;
        create(&zk, "/setup", "", CreateMode::Ephemeral).await;
    };
    scenario("a counter").zookeeper().long_waits(0).setup(setup).clients(2, move |host| increments(host, guard))
}

#[test]
fn a_lost_update_is_found() {
    assert_contains(&violates(SERIAL, counter(Guard::None).serializable()), "/n is \"11\", and would be \"12\"");
    violates(SERIAL, counter(Guard::None).servers(2).attached_to(1).serializable());
    passes(counter(Guard::None).serializable().ignoring("/n"));
    passes(counter(Guard::Version).serializable());
    passes(counter(Guard::TryLock).serializable());
}

#[test]
fn the_check_sees_persistent_nodes() {
    let at_least = |least| {
        move |host: Context| async move {
            let zk = connect(&host).await;
            assert!(zk.exists("/setup").await.unwrap().is_none());
            assert!(read(&zk).await.0 >= least);
        }
    };
    passes(counter(Guard::None).final_check(at_least(11)));
    violates(CHECK, counter(Guard::None).final_check(at_least(12)));
}

#[test]
fn sequence_numbers_are_incidental() {
    let enqueues = async |host: Context| {
        let zk = connect(&host).await;
        create(&zk, "/queue/job-", "a", CreateMode::PersistentSequential).await;
        create(&zk, "/queue/job-", "b", CreateMode::PersistentSequential).await;
    };
    passes(scenario("a queue").zookeeper().node("/queue").long_waits(0).clients(2, enqueues).serializable());
}

#[test]
fn a_client_that_resets_a_counter_and_restores_its_value_has_written() {
    let seeds = |is_blind: bool| {
        let client = move |host: Context| async move {
            let zk = connect(&host).await;
            if let (10, version) = read(&zk).await {
                _ = zk.set_data("/n", (!is_blind).then_some(version), &b"0"[..]).await.unwrap();
            }
            loop {
                let (count, version) = read(&zk).await;
                if zk.set_data("/n", Some(version), (count + 1).to_string().into_bytes()).await.unwrap().is_ok() {
                    break;
                }
            }
        };
        let setup = async |host: Context| _ = create(&connect(&host).await, "/n", "10", CreateMode::Persistent).await;
        scenario("a seeded counter").zookeeper().long_waits(0).setup(setup).clients(2, client).serializable()
    };
    assert_contains(&violates(SERIAL, seeds(true)), "would be \"2\"");
    passes(seeds(false));
}
