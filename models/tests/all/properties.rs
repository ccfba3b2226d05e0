//! A built-in property works on every store where it makes sense, and is refused on the others.

use std::time::Duration;

use overtake_models::properties::*;
use overtake_models::{Options, Scenario, Verdict, all, check, scenario};
use overtake_recipes::client::stores::dht::{Node, Request};
use overtake_recipes::client::stores::{Expiration, HashTableClient};
use overtake_recipes::{DataEnvironment, Environment, StoreError, ZooKeeper};
use overtake_sim::program::Context;
use overtake_sim::stores::{Documents, HashTable, Redis};

const LEASE: Expiration = Expiration::After(Duration::from_secs(30));

fn stores() -> [Scenario; 5] {
    [
        scenario("zookeeper"),
        scenario("table").hash_table(HashTable::default()),
        scenario("redis").with_redis([Redis::default()]),
        scenario("documents").documents(Documents::new()),
        scenario("queues").queues([("jobs", "job")]),
    ]
}

#[test]
fn a_property_is_refused_where_it_does_not_apply() {
    let zookeeper = vec![
        a_followed_leader_knows_it(),
        failed_calls_leave_nothing("/lock"),
        grants_in_order_of_creation(),
        holder_owns_a_live_node(),
        log_in_order_of_grants("/log"),
        no_orphan_node("/lock"),
        no_orphan_watch(),
        no_overtaken_write(),
        no_rightful_write_refused(),
        nobody_leads_while_suspended(),
        orders_are_independent(),
        readers_wait_for_writers_only(),
        session_ends_while(&["holds"], "a holder's session ends"),
        session_of_a_middle_waiter_ends("/lock"),
        shared_grants_in_order(),
        somebody_holds_in_a_later_session(),
        the_first_in_line_leads("/lock"),
        wake_ups_per_release_at_most(1),
        Property { name: "renamed", ..no_orphan_watch() },
    ];
    let keys = vec![
        no_key_without_item("group"),
        nobody_takes_anothers_key(),
        nothing_leaves("group", &["a"]),
        what_was_added_is_there_once("group"),
    ];
    let documents = vec![no_cycle_of_waits(), no_duplicates("unique", "", "users", &["name"])];
    let need_a_setting = vec![equal_zxids_equal_trees(), one_call_a_node("group"), requests_while_blocked_at_most(1)];
    let cases: [(_, &[&str]); 4] =
        [(zookeeper, &["zookeeper"]), (keys, &["table", "redis"]), (documents, &["documents"]), (need_a_setting, &[])];
    for (properties, accepted) in cases {
        for property in properties {
            for store in stores() {
                let scenario = store.clients(1, |_| async {}).properties([property.clone(), nobody_waits_forever()]);
                if accepted.contains(&scenario.name()) {
                    scenario.world().unwrap();
                    continue;
                }
                let error = check(&scenario, &Options::default()).expect_err(property.name);
                assert!(error.contains(property.name) && error.contains("help: "), "{error}");
            }
        }
    }
}

#[test]
fn every_property_of_the_catalogue_applies() {
    let errors: Vec<String> = all().iter().filter_map(|scenario| scenario.world().err()).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn exclusion_is_checked_on_every_store_whatever_the_value_of_the_mark() {
    let properties = [
        (at_most_one_live_holder(), "holds"),
        (at_most_one_believer(), "holds"),
        (no_more_live_leases_than(1), "holds"),
        (at_most_one_leader(), "leads"),
        (readers_and_writers_apart(), "writes"),
    ];
    for (property, mark) in properties {
        for store in stores() {
            for value in [None, Some("lock"), Some("/lock")] {
                let store = if store.name() == "zookeeper" { store.clone().node("/lock") } else { store.clone() };
                let without_a_lock = store.property(property.clone()).clients(2, move |ctx: Context| async move {
                    ctx.work("start").await;
                    match value {
                        Some(value) => ctx.mark_with(mark, value),
                        None => ctx.mark(mark),
                    }
                });
                without_a_lock.falsify(property.name);
            }
        }
    }
}

#[test]
fn polling_a_store_is_found() {
    let polling = scenario("polling").hash_table([("lock", 1)]).clients(1, |ctx: Context| async move {
        ctx.mark("wants");
        while ctx.hash_table().get("lock").await?.is_some() {}
        Ok::<_, StoreError>(())
    });
    polling.count_requests().property(requests_while_blocked_at_most(3)).falsify("a waiting client does not poll");
}

/// Two clients try to take a lock in a hash table. A client that gets it sends `request`.
fn lock_then(request: Request) -> Scenario {
    let table = scenario("a lock in a table").hash_table(HashTable::default()).property(nobody_takes_anothers_key());
    table.clients(2, move |ctx: Context| {
        let request = request.clone();
        async move {
            if ctx.hash_table().put("lock", 1.into(), LEASE).await? {
                ctx.hash_table().request(request).await?;
            }
            Ok::<_, StoreError>(())
        }
    })
}

#[test]
fn every_way_to_take_a_key_in_a_hash_table_is_found() {
    let (node, key) = (Node(0), || "lock".to_owned());
    let mutants = [
        (Request::Del(node, key()), "deleted"),
        (Request::Flush(node), "deleted"),
        (Request::Touch(node, key(), Expiration::AtOnce), "deleted"),
        (Request::Touch(node, key(), LEASE), "renewed"),
        (Request::GetAndTouch(node, key(), Expiration::Never), "made permanent"),
        (Request::Set(node, key(), 2.into(), LEASE), "overwritten"),
        (Request::Replace(node, key(), 2.into(), LEASE), "overwritten"),
    ];
    for (request, how) in mutants {
        lock_then(request.clone()).prove();
        let because = lock_then(request).key_expiries(1).falsify("nobody takes another's key").because;
        assert!(because.contains(&format!("has {how} `lock`")), "{because}");
    }
    lock_then(Request::Del(node, key())).evictions(1).falsify("nobody takes another's key");
    lock_then(Request::Increment(node, key(), 1)).key_expiries(1).prove();
}

#[test]
fn a_property_about_something_that_no_client_uses_is_not_proved() {
    let both = || scenario("two stores").hash_table(HashTable::default()).with_zookeeper();
    let uses_the_table = both().clients(1, |ctx: Context| async move { ctx.hash_table().get("key").await.map(drop) });
    let marks_no_node = both().clients(1, |ctx: Context| async move {
        ctx.mark("holds");
        ctx.zookeeper().exists("/lock").await.map(drop)
    });
    let cases = [
        (uses_the_table.clone().property(no_orphan_watch()), "no client uses ZooKeeper"),
        (uses_the_table.property(nobody_takes_anothers_key()), "no client sets a key with an expiration"),
        (marks_no_node.property(holder_owns_a_live_node()), "no mark names a node"),
    ];
    for (scenario, cause) in cases {
        let verdict = check(&scenario, &Options::default()).unwrap().verdict;
        assert!(matches!(&verdict, Verdict::Inconclusive(why) if why.contains(cause)), "{verdict:?}");
    }
}

#[test]
fn equal_numbers_of_different_types_are_duplicates() {
    use overtake_recipes::client::stores::{Value, doc};
    let orders = |second: Value| {
        let documents = [Value::Int(1), second].map(|number| ("orders", doc([("number", number)])));
        let idle = scenario("orders").documents(documents).clients(1, |ctx: Context| ctx.work("work"));
        idle.property(no_duplicates("unique", "", "orders", &["number"]))
    };
    orders(Value::Long(1)).falsify("unique");
    orders(Value::Long(2)).prove();
}
