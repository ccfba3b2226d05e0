//! `setup`, `final_check` and `serializable` with MongoDB's driver.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

#[path = "../../../../crates/host/tests/all/final_data/verdicts.rs"]
#[expect(dead_code, reason = "other servers need more of it")]
mod verdicts;

use mongodb::bson::{Document, doc};
use mongodb::error::Result;
use mongodb::options::IndexOptions;
use mongodb::{Client, Collection, IndexModel};
use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use verdicts::*;

async fn items(host: &Context) -> Result<Collection<Document>> {
    Ok(Client::with_uri_str(host.mongodb_url()).await?.database("shop").collection("items"))
}

async fn count(items: &Collection<Document>) -> Result<i32> {
    Ok(items.find_one(doc! {}).await?.expect("the item").get_i32("n").expect("a number"))
}

/// Each client passes the count that it has read to `write`, which returns a filter and an update.
fn counter(write: fn(i32) -> [Document; 2]) -> Scenario {
    let setup = async |host: Context| items(&host).await?.insert_one(doc! { "n": 10 }).await.map(drop);
    scenario("an item").mongodb().setup(setup).clients(2, move |host: Context| async move {
        let items = items(&host).await?;
        let [filter, update] = write(count(&items).await?);
        items.update_one(filter, update).await.map(drop)
    })
}

fn racy() -> Scenario {
    counter(|n| [doc! {}, doc! { "$set": { "n": n + 1 } }])
}

async fn is_twelve(host: Context) -> Result<()> {
    assert_eq!(count(&items(&host).await?).await?, 12);
    Ok(())
}

#[test]
fn a_lost_update_is_found() {
    assert_contains(&violates(SERIAL, racy().serializable()), "n: 11}, and would be {");
    violates(CHECK, racy().final_check(is_twelve));
    let atomic = counter(|_| [doc! {}, doc! { "$inc": { "n": 1 }, "$currentDate": { "at": true } }]);
    passes(atomic.serializable().final_check(is_twelve));
}

#[test]
fn a_refused_optimistic_write_is_no_write() {
    passes(counter(|n| [doc! { "n": n }, doc! { "$set": { "n": n + 1 } }]).serializable());
}

#[test]
fn collections_and_fields_can_be_ignored() {
    for pattern in ["shop.items", "items.n"] {
        passes(racy().serializable().ignoring(pattern));
    }
    violates(SERIAL, racy().serializable().ignoring("items.m"));
}

#[test]
fn a_duplicate_is_found_unless_the_setup_creates_an_index() {
    let registers = async |host: Context| {
        let items = items(&host).await?;
        if items.find_one(doc! { "name": "a" }).await?.is_none() {
            _ = items.insert_one(doc! { "name": "a" }).await;
        }
        Result::Ok(())
    };
    let base = scenario("a name").mongodb().clients(2, registers).serializable();
    assert_contains(&violates(SERIAL, base.clone()), "shop.items <id> is {");
    passes(base.setup(async |host: Context| {
        let index =
            IndexModel::builder().keys(doc! { "name": 1 }).options(IndexOptions::builder().unique(true).build());
        items(&host).await?.create_index(index.build()).await.map(drop)
    }));
}

#[test]
fn the_order_of_documents_is_incidental() {
    let inserts = async |host: Context| {
        let items = items(&host).await?;
        items.insert_one(doc! { "step": 1 }).await?;
        items.insert_one(doc! { "step": 2 }).await.map(drop)
    };
    passes(scenario("a log").mongodb().clients(2, inserts).serializable());
}

#[test]
fn a_constant_id_is_not_taken_for_a_generated_one_whatever_its_time() {
    let by_id = || doc! { "_id": mongodb::bson::oid::ObjectId::parse_str("707f1f77bcf86cd799439011").unwrap() };
    let setup = move |host: Context| async move {
        items(&host).await?.update_one(by_id(), doc! { "$set": { "n": 10 } }).upsert(true).await.map(drop)
    };
    let client = move |host: Context| async move {
        let items = items(&host).await?;
        let next = count(&items).await? + 1;
        items.update_one(by_id(), doc! { "$set": { "n": next } }).await.map(drop)
    };
    let scenario = scenario("a constant").mongodb().setup(setup).clients(2, client).serializable();
    assert_contains(&violates(SERIAL, scenario), "n: 11}, and would be {");
}

#[test]
fn generated_ids_need_no_process() {
    let inserts = async |host: Context| {
        let id = mongodb::bson::oid::ObjectId::new();
        let document = doc! { "_id": id, "owner": mongodb::bson::Uuid::new().to_string() };
        items(&host).await?.insert_one(document).await.map(drop)
    };
    let scenario = scenario("ids").mongodb().clients(2, inserts).serializable();
    passes(scenario.clone());
    assert!(!scenario.has_processes());
}

#[test]
fn a_client_that_resets_a_counter_and_restores_its_value_has_written() {
    let seeds = |operator: &'static str| {
        let client = move |host: Context| async move {
            let items = items(&host).await?;
            if items.find_one(doc! {}).await?.is_none() {
                items.update_one(doc! { "_id": 1 }, doc! { operator: { "n": 0 } }).upsert(true).await?;
            }
            items.update_one(doc! { "_id": 1 }, doc! { "$inc": { "n": 1 } }).await.map(drop)
        };
        scenario("a seeded counter").mongodb().clients(2, client).serializable()
    };
    violates(SERIAL, seeds("$set"));
    passes(seeds("$setOnInsert"));
}

#[test]
fn a_client_that_only_takes_and_releases_a_flag_may_be_left_out() {
    let setup = async |host: Context| items(&host).await?.insert_one(doc! { "n": 10, "busy": false }).await.map(drop);
    let gives_up_if_stale = async |host: Context| {
        let items = items(&host).await?;
        let seen = count(&items).await?;
        if items.update_one(doc! { "busy": false }, doc! { "$set": { "busy": true } }).await?.matched_count == 1 {
            items.update_one(doc! { "n": seen }, doc! { "$inc": { "n": 1 } }).await?;
            items.update_one(doc! {}, doc! { "$set": { "busy": false } }).await?;
        }
        Result::Ok(())
    };
    let pass = passes(scenario("a flag").mongodb().setup(setup).clients(2, gives_up_if_stale).serializable());
    assert_contains(&pass, "left no write");
}

#[test]
fn a_blind_write_to_another_field_loses_nothing() {
    let setup = async |host: Context| {
        items(&host).await?.insert_one(doc! { "n": 10, "a": "idle", "b": "idle" }).await.map(drop)
    };
    let gives_up_if_stale = |status: &'static str| {
        move |host: Context| async move {
            let items = items(&host).await?;
            let seen = count(&items).await?;
            items.update_one(doc! {}, doc! { "$set": { status: "busy" } }).await?;
            items.update_one(doc! { "n": seen }, doc! { "$inc": { "n": 1 } }).await?;
            items.update_one(doc! {}, doc! { "$set": { status: "idle" } }).await.map(drop)
        }
    };
    let two = scenario("statuses").mongodb().client("a", gives_up_if_stale("a")).client("b", gives_up_if_stale("b"));
    passes(two.setup(setup).serializable());
}
