//! The lock that `zookeeper-client` brings.

#[cfg(test)]
mod real;
pub mod textbook;

use overtake::{Context, Scenario, property};
use zookeeper_client::{Acls, Client, CreateMode, Error, LockClient, LockOptions, LockPrefix};

use crate::scenario;

const PAGE: &str = "docs/findings/zookeeper-client.md";

async fn lock(client: &Client) -> Result<LockClient<'_>, Error> {
    let parent = CreateMode::Persistent.with_acls(Acls::anyone_all());
    let options = LockOptions::new(Acls::anyone_all()).with_ancestor_options(parent)?;
    client.lock(LockPrefix::new_curator("/lock", "n-")?, b"", options).await
}

async fn work(host: &Context, lock: LockClient<'_>) {
    host.mark_with("holds", lock.lock_path());
    host.work("work").await;
    host.unmark("holds");
}

/// The end of a process takes its nodes away, so only a second round shows whether the first has left one.
async fn holds(host: Context, rounds: usize) -> Result<(), Error> {
    let client = Client::connect(&host.zookeeper_address()).await?;
    for _ in 0..rounds {
        work(&host, lock(&client).await?).await;
    }
    Ok(())
}

/// A timed lock by `select!`, as the crate's documentation suggests; then another try.
async fn gives_up_once(host: Context) -> Result<(), Error> {
    let client = Client::connect(&host.zookeeper_address()).await?;
    tokio::select! {
        biased;
        lock = lock(&client) => drop(lock?),
        () = host.work("the time limit") => {}
    }
    work(&host, lock(&client).await?).await;
    Ok(())
}

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    let world = |name: &str| {
        scenario(format!("zookeeper-client 0.8.1{name}"))
            .zookeeper()
            .node("/lock")
            .about("Clients take the lock, work and give it back.")
            .subject("lock")
    };
    let once = |host| holds(host, 1);
    let two = |name: &str| world(name).clients(2, once).properties(property::lock());
    let hangs = |scenario: Scenario| scenario.expect_violation("nobody waits forever").source(PAGE);
    vec![
        two("").without_nodes(),
        two(", a session expires").may_fail().expiries(1),
        two(", a connection is lost").with_clients(1).clients(1, |host| holds(host, 2)).connection_losses(1),
        two(", a process dies").crashes(1).restarts(1),
        two(", with a lost connection, a session expires").may_fail().connection_losses(1).expiries(1),
        hangs(world(", cancelled").clients(1, gives_up_once).property(property::nobody_waits_forever())),
        hangs(two(", 2 servers, a connection is lost").servers(2).connection_losses(1)),
    ]
}
