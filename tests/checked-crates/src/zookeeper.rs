//! The lock that `zookeeper-client` brings.

#[cfg(test)]
mod real;
pub mod textbook;

use overtake::{Scenario, property};

use crate::scenario;

const PAGE: &str = "tests/checked-crates/findings/zookeeper-client.md";

/// Defines a module with the same programs for each version of the crate.
macro_rules! programs {
    ($module:ident, $library:ident) => {
        mod $module {
            use overtake::Context;
            use $library::{Acls, Client, CreateMode, Error, LockClient, LockOptions, LockPrefix};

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
            pub async fn holds(host: Context, rounds: usize) -> Result<(), Error> {
                let client = Client::connect(&host.zookeeper_address()).await?;
                for _ in 0..rounds {
                    work(&host, lock(&client).await?).await;
                }
                Ok(())
            }

            /// A timed lock by `select!`, as the crate's documentation suggests; then another try.
            pub async fn gives_up_once(host: Context) -> Result<(), Error> {
                let client = Client::connect(&host.zookeeper_address()).await?;
                tokio::select! {
                    biased;
                    lock = lock(&client) => drop(lock?),
                    () = host.work("the time limit") => {}
                }
                work(&host, lock(&client).await?).await;
                Ok(())
            }
        }
    };
}

programs!(v0_8, zookeeper_client);
programs!(v0_11, zookeeper_client_0_11);

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    let version = |name: &str| {
        scenario(format!("zookeeper-client {name}"))
            .zookeeper()
            .node("/lock")
            .about("Clients take the lock, work and give it back.")
            .subject("lock")
    };
    let world = |name: &str| version(&format!("0.8.1{name}"));
    let once = |host| v0_8::holds(host, 1);
    let two = |name: &str| world(name).clients(2, once).properties(property::lock());
    // This version polls its sockets on the thread of `async-io`, so its clients move into processes.
    let forked = |name: &str| version(&format!("0.11.2{name}"));
    let two_forked = |name: &str| forked(name).clients(2, |host| v0_11::holds(host, 1)).properties(property::lock());
    let hangs = |scenario: Scenario| scenario.expect_violation("nobody waits forever").source(PAGE);
    vec![
        two("").without_nodes(),
        two(", a session expires").may_fail().expiries(1),
        two(", a connection is lost").with_clients(1).clients(1, |host| v0_8::holds(host, 2)).connection_losses(1),
        two(", a process dies").crashes(1).restarts(1),
        two(", a process pauses").may_fail().pauses(1),
        two(", with a lost connection, a session expires").may_fail().connection_losses(1).expiries(1),
        hangs(world(", cancelled").clients(1, v0_8::gives_up_once).property(property::nobody_waits_forever())),
        hangs(two(", 2 servers, a connection is lost").servers(2).connection_losses(1)),
        two_forked("").without_nodes(),
        two_forked(", a session expires").may_fail().expiries(1),
        two_forked(", no long waits, a process dies").crashes(1).restarts(1).long_waits(0),
        two_forked(", no long waits, a connection is lost").connection_losses(1).long_waits(0),
        two_forked(", no long waits, a process pauses").may_fail().pauses(1).long_waits(0),
        hangs(forked(", cancelled").clients(1, v0_11::gives_up_once).property(property::nobody_waits_forever())),
        hangs(two_forked(", 2 servers, a connection is lost").servers(2).connection_losses(1)),
    ]
}
