//! Two recipes from ZooKeeper's documentation, written with the plain calls of `zookeeper-client`.

use overtake::{Context, Scenario, property};
use zookeeper_client::{Acls, Client, CreateMode, Error};

use crate::scenario;

/// Whether a client checks again what it has waited for. The mutants do not.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Care {
    Rechecks,
    Assumes,
}

async fn work_and_delete(host: &Context, client: &Client, path: &str) -> Result<(), Error> {
    host.mark_with("holds", path);
    host.work("work").await;
    host.unmark("holds");
    client.delete(path, None).await
}

/// Whoever creates the node holds the lock. The others watch it, and then try again.
async fn create_or_watch(host: Context, care: Care) -> Result<(), Error> {
    const PATH: &str = "/lock/holder";
    let client = Client::connect(&host.zookeeper_address()).await?;
    let ephemeral = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
    loop {
        match client.create(PATH, b"", &ephemeral).await {
            Ok(_) => return work_and_delete(&host, &client, PATH).await,
            Err(Error::NodeExists) => {}
            Err(error) => return Err(error),
        }
        let (stat, watcher) = client.check_and_watch_stat(PATH).await?;
        if stat.is_some() || care == Care::Assumes {
            watcher.changed().await;
        }
    }
}

/// The candidate with the lowest number leads. Each other one watches its predecessor.
async fn stand_for_election(host: Context, care: Care) -> Result<(), Error> {
    let client = Client::connect(&host.zookeeper_address()).await?;
    let sequential = CreateMode::EphemeralSequential.with_acls(Acls::anyone_all());
    let (_, sequence) = client.create("/lock/candidate-", b"", &sequential).await?;
    let own = format!("/lock/candidate-{sequence}");
    loop {
        let candidates = client.list_children("/lock").await?.into_iter().map(|name| format!("/lock/{name}"));
        let Some(predecessor) = candidates.filter(|path| *path < own).max() else { break };
        let (stat, watcher) = client.check_and_watch_stat(&predecessor).await?;
        if stat.is_some() {
            watcher.changed().await;
        }
        if care == Care::Assumes {
            break;
        }
    }
    work_and_delete(&host, &client, &own).await
}

fn recipes(care: Care) -> [Scenario; 2] {
    let world = |name: &str| scenario(format!("zookeeper-client 0.8.1, {name}")).zookeeper().node("/lock");
    let lock = world("create or watch").about("Two clients create one node, or wait until it is gone.").subject("lock");
    let election = world("election").about("Three candidates lead in turn.").subject("election");
    [
        lock.clients(2, move |host| create_or_watch(host, care)),
        election.clients(3, move |host| stand_for_election(host, care)),
    ]
    .map(|recipe| recipe.properties(property::lock()))
}

pub fn scenarios() -> Vec<Scenario> {
    let [lock, election] = recipes(Care::Rechecks);
    let with = |recipe: &Scenario, fault: &str| recipe.clone().called(format!("{}, {fault}", recipe.name()));
    let brief = |recipe: &Scenario, fault: &str| with(recipe, &format!("no long waits, {fault}")).long_waits(0);
    let mut all = vec![
        brief(&lock, "a process dies").crashes(1),
        brief(&lock, "a process pauses").may_fail().pauses(1),
        with(&election, "a process dies").crashes(1),
    ];
    // Neither recipe retries: a client ends with its first error.
    for recipe in [lock, election] {
        all.extend([
            brief(&recipe, "a connection is lost").may_fail().connection_losses(1),
            brief(&recipe, "a session expires").may_fail().expiries(1),
            recipe,
        ]);
    }
    all
}

#[cfg(test)]
mod tests {
    use overtake::Verdict;

    use super::*;

    #[test]
    fn a_client_that_does_not_recheck_is_caught() {
        let [lock, election] = recipes(Care::Assumes);
        let violated = [lock, election.crashes(1)].map(|mutant| match mutant.check().verdict {
            Verdict::Falsified(findings) => findings[0].property,
            other => panic!("{other:?}"),
        });
        assert_eq!(violated, ["nobody waits forever", "at most one live holder"]);
    }
}
