//! Which faults and read modes cost a store its linearizability.

use overtake_recipes::client::stores::documents::{Op, eq, inc};
use overtake_recipes::client::stores::{DocumentsClient, Expiration, HashTableClient, doc};
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::stores::{Documents, HashTable};

use super::pair;
use crate::properties::{everybody_is_done, linearizable};
use crate::{Scenario, scenario};

const KEY: &str = "x";
const COLLECTION: &str = "documents";
const LINEARIZABLE: &str = "calls are linearizable";

/// Turns a timeout or an unreachable node into `None`.
fn if_answered<T>(reply: Result<T, StoreError>) -> Result<Option<T>, StoreError> {
    match reply {
        Err(StoreError::Unknown | StoreError::Unavailable) => Ok(None),
        reply => reply.map(Some),
    }
}

async fn writer(ctx: Context) -> Result<(), StoreError> {
    if_answered(ctx.hash_table().set(KEY, "w".into(), Expiration::Never).await).map(drop)
}

async fn reader(ctx: Context) -> Result<(), StoreError> {
    for _ in 0..2 {
        if_answered(ctx.hash_table().get(KEY).await)?;
    }
    Ok(())
}

async fn updater(ctx: Context) -> Result<(), StoreError> {
    if let Some(item) = if_answered(ctx.hash_table().get(KEY).await)?.flatten() {
        if_answered(ctx.hash_table().update(KEY, "u".into(), item.version).await)?;
    }
    Ok(())
}

async fn incrementer(ctx: Context) -> Result<(), StoreError> {
    if_answered(ctx.hash_table().increment(KEY, 1).await).map(drop)
}

fn base(name: &str) -> Scenario {
    scenario(name).source("Herlihy and Wing 1990").properties([linearizable(), everybody_is_done()])
}

fn register(name: &str, table: HashTable) -> Scenario {
    base(name).hash_table(table.with(KEY, "0")).client("writer", writer).client("reader", reader)
}

fn counter(name: &str) -> Scenario {
    base(name).hash_table([(KEY, 0)]).clients(2, incrementer).client("reader", reader)
}

fn replicated_document(reads_the_primary: bool) -> Scenario {
    let document = doc([("_id", 1.into()), ("version", 1.into()), ("x", 0.into())]);
    base("")
        .documents(Documents::new().with_replica().with(COLLECTION, document))
        .client("writer", |ctx: Context| async move {
            ctx.documents().update_one(COLLECTION, eq("_id", 1), vec![inc("x", 1)]).await.map(drop)
        })
        .client("reader", move |ctx: Context| async move {
            for _ in 0..2 {
                let find = Op::FindOne(eq("_id", 1));
                match reads_the_primary {
                    true => ctx.documents().run(COLLECTION, find).await?,
                    false => ctx.documents().at_replica(COLLECTION, find).await?,
                };
            }
            Ok::<(), StoreError>(())
        })
}

pub(super) fn scenarios() -> Vec<Scenario> {
    let mut all = vec![
        register("one node is linearizable", HashTable::seed(1))
            .about("A node serves calls one at a time. Lost and late calls do not change that.")
            .client("updater", updater)
            .timeouts(1),
        register("a node that starts again is not linearizable", HashTable::seed(1))
            .about("A node restarts empty and loses acknowledged writes.")
            .node_restarts(1)
            .expect_violation(LINEARIZABLE)
            .kept_within_bounds_of("one node is linearizable"),
        register("another owner is not linearizable", HashTable::seed(2).placed(KEY, 0).rehashing())
            .about("The node that owns a key is lost, and the key moves to a node that has never seen it.")
            .node_losses(1)
            .expect_violation(LINEARIZABLE)
            .kept_within_bounds_of("one node is linearizable"),
        counter("increments at one node are linearizable")
            .about("Two clients increment a counter while a third reads it. One call may be lost or late.")
            .timeouts(1),
        counter("a counter that starts again is not linearizable")
            .about("A node restarts empty, and the next increment finds no counter.")
            .node_restarts(1)
            .expect_violation(LINEARIZABLE)
            .kept_within_bounds_of("increments at one node are linearizable"),
    ];
    all.extend(pair(
        "documents read at a replica",
        LINEARIZABLE,
        "A lagging replica returns a document as it was before an acknowledged write. The primary does not.",
        replicated_document,
    ));
    all
}
