//! The recording of calls in scenarios, under the faults that the catalogue leaves out.

use futures_util::future::try_join;
use overtake_models::properties::linearizable;
use overtake_models::{Options, Verdict, check, scenario};
use overtake_recipes::client::stores::documents::{Op, eq, inc};
use overtake_recipes::client::stores::{DocumentsClient, HashTableClient, doc};
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;

#[test]
fn concurrent_calls_survive_a_restart_but_not_a_duplicate() {
    let table = scenario("two calls at once").hash_table(HashTable::memcached(1).with("x", 3)).property(linearizable());
    let counter = table.clients(1, |ctx: Context| async move {
        let table = ctx.hash_table();
        try_join(table.increment("x", 1), table.increment("x", -5)).await.map(drop)
    });
    counter.clone().crashes(1).restarts(1).prove();
    counter.duplicates(1).falsify("calls are linearizable");
}

#[test]
fn a_retryable_write_is_one_call() {
    let store = scenario("a retry").documents([("counters", doc([("_id", 1.into())]))]).property(linearizable());
    let retrying = store.timeouts(1).clients(1, |ctx: Context| async move {
        let add = || Op::UpdateOne(eq("_id", 1), vec![inc("x", 1)], false);
        while ctx.documents().retryable(1, "counters", add()).await == Err(StoreError::Unknown) {}
        let _ = ctx.documents().find_one("counters", eq("_id", 1)).await;
    });
    retrying.prove();
}

#[test]
fn an_unsupported_call_is_named() {
    let store = scenario("many").documents([("counters", doc([("_id", 1.into())]))]).property(linearizable());
    let many = store.clients(1, |ctx: Context| async move {
        ctx.documents().update_many("counters", eq("x", 1), vec![inc("x", 1)]).await.map(drop)
    });
    let (Err(why) | Ok(Verdict::NotCheckable(why))) = check(&many, &Options::default()).map(|checked| checked.verdict)
    else {
        panic!("the call was accepted")
    };
    assert!(why.contains("linearizable() does not support update"), "{why}");
}
