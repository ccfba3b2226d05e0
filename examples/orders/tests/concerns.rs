//! Read preference, read concern, write concern and time limits decide verdicts.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::time::Duration;

use mongodb::bson::{Document, doc};
use mongodb::error::Result;
use mongodb::{Client, Collection};
use overtake::data::{self, Documents};
use overtake::{Context, Property, Scenario, Verdict, scenario};

const COUNTERS: &str = "shop.counters";
const KEPT: &str = "the counter has the value that the client relies on";

type Counters = Collection<Document>;

/// A job returns whether the client may rely on the counter having the expected value.
trait Job: AsyncFn(&Counters) -> Result<bool> + Copy + Send + Sync + 'static {}
impl<F: AsyncFn(&Counters) -> Result<bool> + Copy + Send + Sync + 'static> Job for F {}

fn standalone() -> Documents {
    Documents::new().with(COUNTERS, data::doc([("_id", 1.into()), ("n", 0.into())]))
}

fn replicated() -> Documents {
    standalone().with_replica()
}

/// One client runs the job, with these options in its connection string.
fn counts_to(expected: i64, store: Documents, options: &'static str, job: impl Job) -> Scenario {
    let client = move |host: Context| async move {
        let client = Client::with_uri_str(format!("{}&{options}", host.mongodb_url())).await?;
        if job(&client.database("shop").collection("counters")).await? {
            host.mark("relies");
        }
        Result::Ok(())
    };
    let kept = Property::always(KEPT, "", move |world| match world.documents(COUNTERS)[0].int("n") {
        n if n != expected && world.clients().any(|client| client.is_marked("relies")) => Err(format!("it is {n}")),
        _ => Ok(()),
    });
    scenario("a counter").documents(store).mongodb().clients(1, client).property(kept)
}

async fn increment(counters: &Counters) -> Result<bool> {
    counters.update_one(doc! {}, doc! { "$inc": { "n": 1 } }).await.map(|_| true)
}

fn value(counter: Option<Document>) -> i32 {
    counter.expect("the counter").get_i32("n").expect("a number")
}

async fn add_twice(counters: &Counters) -> Result<bool> {
    increment(counters).await?;
    let n = value(counters.find_one(doc! {}).await?);
    counters.update_one(doc! {}, doc! { "$set": { "n": n + 1 } }).await.map(|_| true)
}

#[test]
fn a_secondary_may_lack_the_clients_own_write() {
    counts_to(2, replicated(), "readPreference=primary", add_twice).prove();
    for options in ["readPreference=secondaryPreferred", "readPreference=nearest", "readConcernLevel=majority"] {
        counts_to(2, replicated(), options, add_twice).falsify(KEPT);
    }
}

#[test]
fn a_majority_write_is_seen_by_majority_reads_but_not_by_every_secondary() {
    counts_to(2, replicated(), "w=majority&readConcernLevel=majority", add_twice).prove();
    counts_to(2, replicated(), "w=majority&readPreference=secondaryPreferred", add_twice).falsify(KEPT);
}

#[test]
fn a_causally_consistent_session_reads_its_writes() {
    let in_session = |causal: bool| {
        counts_to(2, replicated(), "readPreference=secondary", async move |counters: &Counters| {
            let mut session = counters.client().start_session().causal_consistency(causal).await?;
            counters.update_one(doc! {}, doc! { "$inc": { "n": 1 } }).session(&mut session).await?;
            let n = value(counters.find_one(doc! {}).session(&mut session).await?);
            counters.update_one(doc! {}, doc! { "$set": { "n": n + 1 } }).await.map(|_| true)
        })
    };
    in_session(true).prove();
    in_session(false).falsify(KEPT);
}

#[test]
fn the_write_concern_of_the_code_overrides_the_default() {
    counts_to(1, replicated().majority(), "w=1", increment).node_losses(1).falsify(KEPT);
    counts_to(1, replicated(), "w=majority", increment).node_losses(1).prove();
}

#[test]
fn a_local_read_may_be_rolled_back() {
    let confirms = async |counters: &Counters| {
        increment(counters).await?;
        Ok(value(counters.find_one(doc! {}).await?) == 1)
    };
    counts_to(1, replicated(), "readConcernLevel=local", confirms).node_losses(1).falsify(KEPT);
    counts_to(1, replicated(), "readConcernLevel=linearizable", confirms).node_losses(1).prove();
}

#[test]
fn a_write_concern_error_does_not_undo_the_write() {
    let retries = async |counters: &Counters| {
        if increment(counters).await.is_err() {
            _ = increment(counters).await;
        }
        Ok(true)
    };
    counts_to(1, replicated(), "w=2", retries).prove();
    counts_to(1, replicated(), "w=2&wtimeoutMS=100", retries).falsify(KEPT);
    counts_to(1, standalone(), "w=3", retries).falsify(KEPT);
}

#[test]
fn a_write_behind_a_transaction_runs_into_its_time_limit() {
    let blocked = async |counters: &Counters| {
        let mut session = counters.client().start_session().await?;
        session.start_transaction().await?;
        counters.update_one(doc! {}, doc! { "$inc": { "n": 1 } }).session(&mut session).await?;
        let outside = counters.find_one_and_delete(doc! {}).max_time(Duration::from_secs(1)).await;
        session.commit_transaction().await?;
        Ok(outside.is_err())
    };
    counts_to(1, standalone(), "w=1", blocked).prove();
}

#[test]
fn late_copies_of_retryable_writes_have_no_effect() {
    let thrice = async |counters: &Counters| {
        let mut session = counters.client().start_session().await?;
        for _ in 0..3 {
            counters.update_one(doc! {}, doc! { "$inc": { "n": 1 } }).session(&mut session).await?;
        }
        Ok(true)
    };
    counts_to(3, standalone(), "retryWrites=true", thrice).connection_losses(1).prove();
    counts_to(3, standalone(), "retryWrites=true", thrice).duplicates(1).prove();
    counts_to(3, standalone(), "retryWrites=false", thrice).duplicates(1).falsify(KEPT);
}

#[test]
fn may_fail_does_not_hide_an_unsupported_feature() {
    let pulls = async |counters: &Counters| {
        counters.update_one(doc! {}, doc! { "$pull": { "l": { "$mod": [2, 0] } } }).await.map(|_| true)
    };
    for (name, scenario) in [
        ("$mod", counts_to(0, standalone(), "w=1", pulls)),
        ("with_replica()", counts_to(2, standalone(), "readPreference=secondary", add_twice)),
    ] {
        let verdict = scenario.may_fail().check().verdict;
        assert!(matches!(&verdict, Verdict::NotCheckable(why) if why.contains(name)), "{verdict:?}");
    }
}
