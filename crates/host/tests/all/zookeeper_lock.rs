//! A lock over the crate `tokio-zookeeper`, which speaks ZooKeeper's own protocol.

use overtake_checker::property::Property;
use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use overtake_models::properties as property;
use overtake_sim::program::Context;
use tokio_zookeeper::{Acl, CreateMode, ZooKeeper};

async fn holds_once(host: Context, waits: bool) -> Result<(), String> {
    let told = |error: tokio_zookeeper::error::Error| error.to_string();
    let address = host.zookeeper_address().parse().expect("an address in numbers");
    let (zk, _events) = ZooKeeper::connect(&address).await.map_err(told)?;
    let mode = CreateMode::EphemeralSequential;
    let mine = zk.create("/lock/n-", &b""[..], Acl::open_unsafe(), mode).await.map_err(told)?;
    let mine = mine.map_err(|error| error.to_string())?;
    loop {
        let nodes = zk.get_children("/lock").await.map_err(told)?.unwrap_or_default();
        let paths = nodes.iter().map(|node| format!("/lock/{node}"));
        let Some(before) = paths.filter(|path| waits && *path < mine).max() else { break };
        let (gone, found) = zk.with_watcher().exists(&before).await.map_err(told)?;
        if found.is_some() {
            let _ = gone.await;
        }
    }
    host.mark_with("holds", &mine);
    host.work("work").await;
    host.unmark("holds");
    zk.delete(&mine, None).await.map_err(told)?.map_err(|error| error.to_string())
}

fn lock(waits: bool) -> Scenario {
    let clients =
        scenario("tokio-zookeeper").zookeeper().pauses(0).node("/lock").clients(2, move |host| holds_once(host, waits));
    clients.properties(property::lock())
}

#[test]
fn whoever_waits_for_the_node_before_holds_alone() {
    let proved = check(&lock(true), &Options::default()).unwrap();
    assert!(matches!(proved.verdict, Verdict::Proved), "{:?}", proved.verdict);
    let Verdict::Falsified(found) = check(&lock(false), &Options::default()).unwrap().verdict else {
        panic!("nobody waits, and nobody is in the way")
    };
    assert_eq!(found[0].property, "at most one live holder");
}

/// Makes a node of that name, and marks whether it was the first to do so.
async fn makes(host: Context, id: String) -> Result<(), String> {
    let told = |error: tokio_zookeeper::error::Error| error.to_string();
    let address = host.zookeeper_address().parse().expect("an address in numbers");
    let (zk, _events) = ZooKeeper::connect(&address).await.map_err(told)?;
    let path = format!("/lock/{id}");
    let made = zk.create(&path, &b""[..], Acl::open_unsafe(), CreateMode::Persistent).await.map_err(told)?;
    let nodes = zk.get_children("/lock").await.map_err(told)?.unwrap_or_default();
    assert!(nodes.contains(&id), "{id} is not among {nodes:?}");
    if made.is_ok() {
        host.mark_with("is first", &path);
    }
    Ok(())
}

fn first(most: usize, clients: usize, id: fn() -> String) -> Scenario {
    let first = Property::always("not too many are first", "", move |view| {
        let first = view.clients().filter(|client| client.is_marked("is first")).count();
        if first <= most { Ok(()) } else { Err(format!("{first} are")) }
    });
    let clients = scenario("ids").zookeeper().pauses(0).node("/lock").clients(clients, move |host| makes(host, id()));
    clients.properties([first.seen_to_fail(), property::everybody_is_done()])
}

/// As libraries do that draw a seed once.
fn drawn() -> String {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).expect("random numbers");
    uuid::Builder::from_random_bytes(seed[8..24].try_into().expect("sixteen")).into_uuid().to_string()
}

#[test]
fn ids_of_random_numbers_are_names_and_those_in_the_code_are_not() {
    let constant = || "6fa459ea-ee8a-4ca4-894e-db77e160355e".to_owned();
    let verdict = |scenario: &Scenario| check(scenario, &Options::default()).unwrap();
    assert!(matches!(verdict(&first(1, 2, constant)).verdict, Verdict::Proved));
    assert!(matches!(verdict(&first(1, 2, drawn)).verdict, Verdict::Falsified(_)));
    // Clients are interchangeable, so that four are not many more states than two.
    let four = verdict(&first(4, 4, drawn));
    assert!(matches!(four.verdict, Verdict::Proved), "{:?}", four.verdict);
    assert!(four.program_runs < 100, "{} runs", four.program_runs);
}
