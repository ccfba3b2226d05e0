//! Nothing is proved for want of anything happening.

use overtake_checker::frontier::frontier;
use overtake_checker::search::Limits;
use overtake_models::properties::{
    Property, at_most_one_live_holder, everybody_is_done, no_orphan_node, no_overtaken_write, no_program_fails,
    no_rightful_write_refused, wake_ups_per_release_at_most,
};
use overtake_models::{Options, Scenario, Verdict, check, scenario};
use overtake_recipes::client::stores::documents::{eq, inc};
use overtake_recipes::client::stores::{
    DataEnvironment, DocumentsClient, HashTableClient, QueuesClient, StoreError, doc,
};
use overtake_recipes::{CreateMode, Environment, FencedResource, Token, ZkError, ZooKeeper};
use overtake_sim::program::Context;
use overtake_sim::stores::{Documents, Stores};
use overtake_sim::world::{Budget, ClientView, Fault};

/// Why the scenario is not proved although nothing is violated.
fn held(scenario: &Scenario) -> String {
    match check(scenario, &Options::default()).unwrap().verdict {
        Verdict::Inconclusive(why) => why,
        other => panic!("{:?} is {other:?}", scenario.name()),
    }
}

fn assert_proved(scenario: &Scenario) {
    let verdict = check(scenario, &Options::default()).unwrap().verdict;
    assert!(matches!(verdict, Verdict::Proved), "{:?} is {verdict:?}", scenario.name());
}

/// Holds, and says so under that mark.
async fn holds(ctx: Context, mark: &'static str) {
    ctx.mark(mark);
    ctx.work("work").await;
    ctx.unmark(mark);
}

#[test]
fn a_mark_that_nobody_carries_is_no_proof_of_what_it_guards() {
    let lock = |mark| {
        let scenario = scenario("no lock").clients(2, move |ctx| holds(ctx, mark));
        scenario.properties([at_most_one_live_holder(), everybody_is_done()])
    };
    let why = held(&lock("hold"));
    assert!(why.contains("\"at most one live holder\"") && why.contains("the mark \"holds\""), "{why}");
    assert!(matches!(check(&lock("holds"), &Options::default()).unwrap().verdict, Verdict::Falsified(_)));
}

#[test]
fn one_client_is_no_proof_of_what_two_may_not_do() {
    let one = scenario("one client").clients(1, |ctx| holds(ctx, "holds"));
    let why = held(&one.properties([at_most_one_live_holder(), everybody_is_done()]));
    assert!(why.contains("needs 2 clients to fail, and there are 1"), "{why}");
}

#[test]
fn who_says_symmetric_and_is_not_is_found_out() {
    let first = Property::always("the second is never there alone", "", |view| {
        let is_there = |slot| view.client(slot).is_marked("holds");
        if is_there(1) && !is_there(0) { Err("it is".into()) } else { Ok(()) }
    });
    let two = scenario("two clients").clients(2, |ctx| holds(ctx, "holds")).property(first.symmetric());
    assert!(matches!(check(&two, &Options::default()).unwrap().verdict, Verdict::Falsified(_)));
}

#[test]
fn a_field_that_nobody_writes_proves_nothing() {
    let carts = |field: &'static str| {
        let carts = Documents::new().with("carts", doc([("_id", "c".into()), ("total", 0.into())]));
        let add = move |ctx: Context| async move {
            ctx.documents().update_one("carts", eq("_id", "c"), vec![inc(field, 1)]).await.map(drop)
        };
        let few = Property::always("a cheap cart", "", |view| match view.document("carts", "c") {
            Some(cart) if cart.int("total") > 2 => Err("it is dear".into()),
            _ => Ok(()),
        });
        let two = scenario("two customers").clients(2, add);
        two.stores(Stores { documents: Some(carts), ..Stores::default() }).property(few)
    };
    assert_proved(&carts("total"));
    let why = held(&carts("totla"));
    assert!(why.contains("randomised states"), "{why}");
}

#[test]
fn what_a_dead_consumer_had_is_handled_again() {
    let handles = |ctx: Context| async move {
        while let Some(job) = ctx.queues().try_receive("jobs").await? {
            ctx.hash_table().increment("count", 1).await?;
            ctx.queues().acknowledge("jobs", &job).await?;
        }
        Ok::<_, StoreError>(())
    };
    let once = Property::always("handled once", "", |view| match view.item("count") {
        Some(count) if count.int("") > 1 => Err("twice".into()),
        _ => Ok(()),
    });
    let consumer = scenario("a consumer").queues([("jobs", "a")]).hash_table([("count", 0)]).clients(1, handles);
    let consumer = consumer.may_fail().crashes(1).restarts(1).property(once);
    assert!(matches!(check(&consumer, &Options::default()).unwrap().verdict, Verdict::Falsified(_)));
}

#[test]
fn what_a_property_asks_for_must_be_there_some_time() {
    async fn reads(ctx: Context) {
        ctx.zookeeper().exists("/lock").await.unwrap();
    }
    let orders = Documents::new().with("orders", doc([("_id", "1".into())]));
    let scenario = scenario("names").with_zookeeper().node("/lock").clients(1, reads).property(everybody_is_done());
    let scenario = scenario.stores(Stores { documents: Some(orders), ..Stores::default() });
    let few = |collection: &'static str| {
        Property::always("few orders", "a misspelt name", move |view| {
            match view.stores().documents.as_ref().unwrap().all(collection).len() {
                0 | 1 => Ok(()),
                n => Err(format!("{n} orders")),
            }
        })
    };
    let without_mark = |mark: &'static str| {
        Property::always("no such mark", "a misspelt name", move |view| {
            match view.clients().any(|c| c.is_marked(mark)) {
                true => Err("it is there".into()),
                false => Ok(()),
            }
        })
    };
    for (property, named) in [
        (few("ordres"), "collection \"ordres\""),
        (no_orphan_node("/lokc"), "node \"/lokc\""),
        (without_mark("haltet"), "mark \"haltet\""),
    ] {
        let why = held(&scenario.clone().property(property));
        assert!(why.contains(named), "{why}");
    }
    let right =
        [few("orders").seen_to_fail(), no_orphan_node("/lock"), without_mark("haltet").even_without(&["haltet"])];
    assert_proved(&scenario.properties(right));
}

fn struck(budget: Budget) -> Scenario {
    let scenario = scenario("one client").clients(1, |ctx| holds(ctx, "holds")).with_budget(budget);
    scenario.properties([no_program_fails(), everybody_is_done()])
}

#[test]
fn faults_that_can_strike_nobody_are_refused() {
    for (fault, why) in [
        (Fault::Eviction, "allows evictions, but there is no hash table"),
        (Fault::Duplicate, "allows duplicates, but there is no store"),
        (Fault::Restart, "allows restarts, but no client may crash"),
        (Fault::Resync, "allows resyncs, but there is no follower"),
    ] {
        let refused = check(&struck(Budget::NONE.with(fault, 1)), &Options::default()).unwrap_err();
        assert!(refused.contains(why), "{refused}");
    }
}

#[test]
fn faults_that_struck_nobody_are_no_part_of_a_proof() {
    let expiries = Budget::NONE.with(Fault::Expiry, 1);
    let why = held(&struck(expiries));
    assert!(why.contains("no expiry could affect a client"), "nobody uses a session: {why}");
    async fn looks_and_holds(ctx: Context) {
        let _ = ctx.zookeeper().exists("/").await;
        holds(ctx, "holds").await;
    }
    let uses = scenario("one client").clients(1, looks_and_holds).with_budget(expiries);
    let uses = uses.properties([no_program_fails(), everybody_is_done()]);
    assert_proved(&uses);
    let why = held(&uses.hit_while("holdz"));
    assert!(why.contains("no expiry could affect a client"), "{why}");
    for (fault, name) in [(Fault::Interrupt, "interrupt"), (Fault::Sweep, "sweep")] {
        let why = held(&struck(Budget::NONE.with(fault, 2)));
        assert!(why.contains(&format!("no {name} could affect a client")), "{why}");
    }
}

/// Two clients without any lock, and a property that misspells what would show it.
#[test]
fn a_property_that_nothing_could_break_is_no_proof() {
    async fn enters(ctx: Context) {
        ctx.mark_with("holds", "/lock");
        ctx.work("work").await;
        ctx.unmark("holds");
    }
    async fn adds(ctx: Context) {
        ctx.documents().update_one("carts", eq("_id", "cart"), vec![inc("count", 1)]).await.expect("no faults");
    }
    type Finds = fn(&ClientView<'_>) -> bool;
    let beside = |finds: Finds| {
        Property::always("alone", "", move |view| match view.clients().filter(finds).count() {
            0 | 1 => Ok(()),
            _ => Err("two are inside".into()),
        })
    };
    let few = |id: &'static str, field: &'static str| {
        Property::always("few", "", move |view| match view.document("carts", id).unwrap_or_default().int(field) {
            0 | 1 => Ok(()),
            n => Err(format!("{n} in the cart")),
        })
    };
    let lock = scenario("no lock").clients(2, enters).property(everybody_is_done());
    let carts = Documents::from([("carts", doc([("_id", "cart".into()), ("count", 0.into())]))]);
    let cart = scenario("cart").documents(carts).clients(2, adds).property(everybody_is_done());
    for vacuous in [
        lock.clone().property(Property::always("nothing", "", |_| Ok(()))),
        lock.clone().property(beside(|c| c.marks().any(|mark| mark == "hodls"))),
        lock.clone().property(beside(|c| c.shown("holds").as_deref() == Some("/lokc"))),
        lock.clone().property(beside(|c| c.name() == "nobody" && c.is_marked("holds"))),
        lock.clone().property(beside(|c| c.is_marked("hodls")).where_marked(&["holds", "hodls"], 1)),
        cart.clone().property(few("crat", "count")),
        cart.clone().property(few("cart", "cuont")),
    ] {
        let why = held(&vacuous);
        assert!(why.contains("randomised states"), "{why}");
    }
    for wrong in [lock.property(beside(|c| c.is_marked("holds"))), cart.property(few("cart", "count"))] {
        let verdict = check(&wrong, &Options::default()).unwrap().verdict;
        assert!(matches!(verdict, Verdict::Falsified(_)), "{verdict:?}");
    }
}

#[test]
fn a_frontier_has_only_faults_that_strike() {
    let all = Fault::ALL.into_iter().fold(Budget::NONE, |budget, fault| budget.with(fault, 1));
    let found = frontier(&struck(Budget::NONE), all, 1, &Limits::default(), |_| {}).unwrap();
    let mut surviving: Vec<&str> =
        found.surviving.iter().flat_map(|b| b.iter().filter(|(_, n)| *n > 0)).map(|(fault, _)| fault.name()).collect();
    surviving.sort_unstable();
    assert_eq!(surviving, ["crashes", "elections"]);
    assert_eq!((found.breaking.len(), found.undecided.len()), (0, 0));
}

#[test]
fn a_program_that_fails_is_not_done() {
    async fn fails(ctx: Context) -> Result<(), ZkError> {
        ctx.zookeeper().create("/no/parent", b"", CreateMode::Persistent).await.map(drop)
    }
    let alone = scenario("fails").node("/lock").clients(2, fails);
    let judged = |scenario: Scenario| scenario.properties([no_orphan_node("/lock"), everybody_is_done()]);
    let verdict = check(&judged(alone.clone()), &Options::default()).unwrap().verdict;
    let Verdict::Falsified(findings) = verdict else { panic!("{verdict:?}") };
    assert_eq!(findings[0].property, "no program fails");
    let allowed = judged(alone.may_fail());
    assert!(held(&allowed).contains("no client ever ends without an error"));
    assert_proved(&allowed.client("other", |ctx| ctx.work("work")));
}

/// Two clients make the same node; the second takes the one that it finds for its own.
#[test]
fn two_clients_that_hold_by_one_node_are_two_holders() {
    async fn adopts(ctx: Context) {
        match ctx.zookeeper().create("/lock/holder", b"", CreateMode::Ephemeral).await {
            Ok(_) | Err(ZkError::NodeExists) => ctx.mark_with("holds", "/lock/holder"),
            Err(_) => return,
        }
        ctx.work("work").await;
        ctx.unmark("holds");
    }
    let scenario = scenario("adopts").node("/lock").clients(2, adopts);
    let verdict = check(&scenario.properties([at_most_one_live_holder(), everybody_is_done()]), &Options::default());
    let verdict = verdict.unwrap().verdict;
    let Verdict::Falsified(findings) = verdict else { panic!("{verdict:?}") };
    assert_eq!(findings[0].property, "at most one live holder");
}

/// Where something always goes on, nobody looks at a state at rest.
#[test]
fn a_world_that_never_rests_has_nothing_to_judge_at_rest() {
    async fn works_for_ever(ctx: Context) {
        loop {
            ctx.work("work").await;
        }
    }
    let wrong = Property::at_rest("never true", "", |_| Err("it is not".into()));
    let why = held(&scenario("restless").node("/lock").clients(1, works_for_ever).properties([wrong]));
    assert!(why.contains("\"never true\" is checked in quiescent states"), "{why}");
}

#[test]
fn data_that_nobody_changes_is_not_judged() {
    let few =
        Property::always("few", "", |view| match view.document("carts", "cart").unwrap_or_default().int("count") {
            0 | 1 => Ok(()),
            n => Err(format!("{n} in the cart")),
        });
    let carts = Documents::from([("carts", doc([("_id", "cart".into()), ("count", 0.into())]))]);
    let misses = |ctx: Context| async move {
        ctx.documents().update_one("crats", eq("_id", "cart"), vec![inc("count", 1)]).await.map(drop)
    };
    let why = held(&scenario("elsewhere").documents(carts).clients(2, misses).property(few));
    assert!(why.contains("the collection \"carts\", which no client ever changes"), "{why}");
}

#[test]
fn what_is_so_from_the_start_need_not_happen() {
    async fn nothing(_: Context) {}
    let empty = Property::eventually("nobody works", "", |view| !view.clients().any(|c| c.is_marked("works")));
    let why = held(&scenario("idle").node("/lock").clients(1, nothing).property(empty));
    assert!(why.contains("\"nobody works\" already holds in the initial state"), "{why}");
}

#[test]
fn a_property_that_panics_is_no_end_of_the_process() {
    let panics = Property::always("one cart", "", |view| {
        assert!(view.clients().all(|c| !c.is_marked("holds")), "no such state");
        Ok(())
    });
    let told = check(&struck(Budget::NONE).property(panics), &Options::default()).unwrap_err();
    assert!(told.contains("no such state"), "{told}");
}

#[test]
fn the_dead_are_not_done() {
    let waits = |ctx: Context| async move {
        while ctx.hash_table().get("open").await?.is_none() {
            ctx.work("look again").await;
        }
        Ok::<_, StoreError>(())
    };
    let waits = scenario("waits").hash_table([("count", 0)]).clients(1, waits).may_fail().crashes(1);
    let why = held(&waits.properties([no_program_fails(), everybody_is_done()]));
    assert!(why.contains("it never happened that everybody is done"), "{why}");
}

#[test]
fn writes_and_wake_ups_that_never_were_prove_nothing() {
    let idle = || scenario("two clients").clients(2, |ctx| holds(ctx, "holds")).property(everybody_is_done());
    for property in [no_overtaken_write(), no_rightful_write_refused()] {
        let why = held(&idle().property(property));
        assert!(why.contains("no client writes to the resource"), "{why}");
    }
    let why = held(&idle().property(wake_ups_per_release_at_most(1)));
    assert!(why.contains("none was sent"), "{why}");
}

#[test]
fn a_mark_that_is_no_path_is_held_all_the_same() {
    let holds = |ctx: Context| async move {
        ctx.mark_with("holds", "a-name");
        ctx.work("work").await;
        ctx.unmark("holds");
    };
    let two = scenario("no lock").clients(2, holds).property(at_most_one_live_holder());
    assert!(matches!(check(&two, &Options::default()).unwrap().verdict, Verdict::Falsified(_)));
}

#[test]
fn an_eviction_is_no_change_by_a_client() {
    let zero = Property::always("nothing counted", "", |view| match view.item("count") {
        Some(count) if count.int("") > 0 => Err("it is".into()),
        _ => Ok(()),
    });
    let idle = scenario("idle").hash_table([("count", 0), ("other", 0)]).clients(2, |_: Context| async {});
    let why = held(&idle.evictions(1).property(zero));
    assert!(why.contains("which no client ever changes") && why.contains("no eviction could affect a client"), "{why}");
}

#[test]
fn transactions_that_are_not_tracked_are_not_compared() {
    let compares = |ctx: Context| async move {
        let stat = ctx.zookeeper().exists("/lock").await?.expect("it is there");
        assert!(stat.czxid == stat.mzxid, "somebody has written");
        Ok::<_, ZkError>(())
    };
    let compares = scenario("compares").node("/lock").clients(1, compares).property(no_program_fails());
    let verdict = check(&compares, &Options::default()).unwrap().verdict;
    assert!(matches!(&verdict, Verdict::NotCheckable(why) if why.contains("zxids()")), "{verdict:?}");
}

#[test]
fn more_properties_than_a_search_can_judge_are_refused() {
    let many = (0..70).map(|_| Property::always("one of many", "", |_| Ok(())));
    let refused = check(&scenario("many").clients(1, |_: Context| async {}).properties(many), &Options::default());
    assert!(refused.unwrap_err().contains("a search checks 64 at most"));
}

#[test]
fn a_misspelling_in_one_program_of_two_is_no_proof() {
    let two = scenario("no lock").client("one", |ctx| holds(ctx, "holds")).client("two", |ctx| holds(ctx, "hold"));
    assert!(held(&two.clone().property(at_most_one_live_holder())).contains("only 1 ever set it"));
    assert!(held(&two.hit_while("holds").crashes(1).property(no_program_fails())).contains("which it never sets"));
    async fn writes(ctx: Context, skipped: usize) {
        let path = ctx.zookeeper().create("/lock/n-", b"", CreateMode::EphemeralSequential).await.unwrap();
        ctx.resource().write(&path[skipped..], Token::None).await.unwrap();
    }
    let two = scenario("no lock").node("/lock").client("one", |ctx| writes(ctx, 0)).client("two", |ctx| writes(ctx, 6));
    assert!(held(&two.resource().property(no_overtaken_write())).contains("give each write the path"));
}
