//! Worlds with stores: what is there at the start, transactions, and services that are missing.

use overtake_models::properties::{Property, everybody_ends};
use overtake_models::{Options, Scenario, Verdict, check, scenario};
use overtake_recipes::client::stores::documents::{eq, gte, inc};
use overtake_recipes::client::stores::{
    DocumentsClient as _, Expiration, HashTableClient as _, Isolation, QueuesClient as _, doc,
};
use overtake_recipes::{DataEnvironment, Environment, StoreError, Value, ZooKeeper};
use overtake_sim::program::Context;

fn verdict(scenario: &Scenario) -> Verdict {
    check(scenario, &Options::default()).unwrap().verdict
}

#[track_caller]
fn is_told(scenario: Scenario, sentence: &str) {
    let nothing = Property::always("nothing", "", |_| Ok(()));
    match verdict(&scenario.properties([nothing, overtake_models::properties::everybody_is_done()])) {
        Verdict::NotCheckable(why) => assert!(why.starts_with("missing server") && why.contains(sentence), "{why}"),
        other => panic!("{other:?}"),
    }
}

/// A call to a service that the world does not have would wait for ever, or end the search.
#[test]
fn who_asks_for_a_service_that_is_not_there_is_told_what_to_do() {
    let asks = |ctx: Context| async move { ctx.zookeeper().exists("/lock").await.is_ok().then_some(()).ok_or("lost") };
    is_told(
        scenario("stores only").hash_table([("n", 0)]).client("ann", asks),
        "uses ZooKeeper, which the scenario does not have\n  help: add `.with_zookeeper()`",
    );
    is_told(
        scenario("another store").hash_table([("n", 0)]).client("bob", |ctx: Context| async move {
            ctx.documents().find("carts", overtake_recipes::client::stores::Filter::All).await.map(drop)
        }),
        "uses a document store, which the scenario does not have\n  help: add `.documents(…)`",
    );
    let both = scenario("both").hash_table([("n", 0)]).with_zookeeper().client("ann", asks);
    let nothing = Property::always("nothing", "", |_| Ok(())).seen_to_fail();
    assert!(matches!(
        verdict(&both.properties([nothing, overtake_models::properties::everybody_is_done()])),
        Verdict::Proved
    ));
}

/// Worlds are set up by what they hold, and properties read it as programs do.
#[test]
fn what_is_there_at_the_start_is_read_as_plain_values() {
    let moves_on = |ctx: Context| async move {
        let (table, store) = (ctx.hash_table(), ctx.documents());
        let count = table.get("count").await?.map_or(0, |item| item.data.as_int().unwrap_or(0));
        table.set("count", (count + 1).into(), Expiration::Never).await?;
        store.update_one("carts", eq("_id", "c"), vec![inc("items.0.amount", 1)]).await?;
        ctx.queues().send("jobs", "b".into(), 0).await?;
        ctx.mark_with("done", &ctx.unique_id());
        Ok::<(), StoreError>(())
    };
    let cart = doc([("_id", "c".into()), ("items", vec![doc([("amount", 1.into())])].into())]);
    let scenario = scenario("all of them")
        .hash_table([("count", 1)])
        .documents([("carts", cart)])
        .queues([("jobs", "a")])
        .client("ann", moves_on)
        .property(
            Property::at_rest("all of it has moved on", "", |view| {
                let cart = view.document("carts", "c").unwrap_or_default();
                let seen = (view.item("count"), cart.int("items.0.amount"), view.messages("jobs"));
                let wanted = (Some(Value::from(2)), 2, vec!["a".into(), "b".into()]);
                let rest = view.item("none").is_none() && view.documents("carts") == [cart];
                if seen == wanted && rest { Ok(()) } else { Err(format!("{seen:?}")) }
            })
            .even_without(&["none"]),
        )
        .property(Property::sometimes("an id is shown as it was drawn", |view| {
            view.client(0).shown("done").is_some_and(|id| id.len() == 36)
        }));
    assert!(matches!(verdict(&scenario), Verdict::Proved), "{:?}", verdict(&scenario));
}

/// Moves 1 from one account to the other; the second transfer finds nothing there, and leaves its transaction by an early return.
async fn transfers(ctx: Context) -> Result<(), StoreError> {
    let accounts = ctx.transaction(Isolation::ReadCommitted).await?;
    accounts.update_one("accounts", eq("_id", "b"), vec![inc("balance", 1)]).await?;
    let covered = overtake_recipes::client::stores::documents::and([eq("_id", "a"), gte("balance", 1)]);
    if accounts.update_one("accounts", covered, vec![inc("balance", -1)]).await?.matched == 0 {
        ctx.mark("refused");
        return Ok(());
    }
    accounts.commit().await
}

#[test]
fn a_transaction_that_is_dropped_leaves_nothing_and_locks_nobody_out() {
    let account = |id: &str, balance: i64| ("accounts", doc([("_id", id.into()), ("balance", balance.into())]));
    let scenario =
        scenario("transfers").documents([account("a", 1), account("b", 0)]).clients(2, transfers).properties([
            overtake_models::properties::everybody_is_done(),
            overtake_models::properties::no_program_fails(),
            Property::at_rest("nothing is made or lost", "", |view| {
                let balances: Vec<i64> = view.documents("accounts").iter().map(|a| a.int("balance")).collect();
                let open = view.stores().documents.as_ref().unwrap().transactions().count();
                if (balances.as_slice(), open) == (&[0, 1], 0) {
                    Ok(())
                } else {
                    Err(format!("{balances:?}, {open} open"))
                }
            }),
            Property::sometimes("one is refused", |view| view.clients().any(|client| client.is_marked("refused"))),
        ]);
    assert!(matches!(verdict(&scenario), Verdict::Proved), "{:?}", verdict(&scenario));
}

/// A heartbeat gives its item a new version each time, so there is no end to the states.
#[test]
fn what_goes_up_without_end_is_named() {
    let beats = scenario("beats").hash_table([("beat", 0)]).clients(1, |ctx: Context| async move {
        let beats = ctx.clone();
        let heart = ctx.spawn_background(async move {
            while beats.hash_table().set("beat", 1.into(), Expiration::Never).await.is_ok() {}
        });
        ctx.work("work").await;
        heart.abort();
    });
    let mut options = Options::default();
    options.limits.memory = 32 << 20;
    let Verdict::Inconclusive(why) = check(&beats.property(everybody_ends()), &options).unwrap().verdict else {
        panic!("there is no end to it")
    };
    assert!(why.contains("the version of beat rises without bound"), "{why}");
}

#[test]
fn a_receiver_may_get_any_session() {
    use overtake_recipes::client::stores::messages::Sending;
    const SESSIONS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
    for unwanted in SESSIONS {
        let client = move |ctx: Context| async move {
            for session in SESSIONS {
                ctx.queues().send("q", 0.into(), Sending::in_session(session)).await?;
            }
            if ctx.queues().accept_session("q").await?.name == unwanted {
                ctx.mark("got it");
            }
            Ok::<_, StoreError>(())
        };
        let world = scenario("sessions").queues([("other", 0)]).client("ann", client);
        let never = world.always("never", |view| match view.clients().any(|client| client.is_marked("got it")) {
            true => Err("the session was offered".into()),
            false => Ok(()),
        });
        never.falsify("never");
    }
}
