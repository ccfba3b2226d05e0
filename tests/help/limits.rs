//! Limits of a search, and of what a world can represent.

use std::sync::Arc;
use std::time::Duration;

use overtake_checker::search::Limits;
use overtake_checker::{Property, Scenario};
use overtake_recipes::client::stores::{
    DocumentsClient, Expiration, HashTableClient, Isolation, Transaction, Value, doc,
};
use overtake_recipes::{CreateMode, DataEnvironment, Environment, ZooKeeper};
use overtake_sim::program::Context;
use overtake_sim::stores::{Documents, HashTable};

use crate::support::*;

const LIMIT: &str = "checker limit reached";

/// One client that takes the step `count` times.
fn repeats<F: Future<Output = ()> + 'static>(count: usize, step: fn(Context) -> F) -> Scenario {
    one(move |ctx| async move {
        for _ in 0..count {
            step(ctx.clone()).await;
        }
    })
}

#[test]
fn a_search_is_stopped() {
    let default = Limits::default;
    for (headline, limits, advice) in [
        ("search stopped: state limit", Limits { states: Some(2), ..default() }, "raise `Limits::states`"),
        ("search stopped: time limit", Limits { time: Some(Duration::ZERO), ..default() }, "raise --time"),
        ("search stopped: interrupted", Limits { stop: Arc::new(true.into()), ..default() }, "again"),
        ("search stopped: memory limit", Limits { memory: 1, ..default() }, "raise --memory"),
    ] {
        let scenario = repeats(8, works).with_clients(3);
        provoke_within(headline, scenario.clone(), limits).proved_by(advice, scenario);
    }
}

#[test]
fn a_version_rises_without_bound() {
    let endless = one(async |ctx| {
        loop {
            writes_key(ctx.clone()).await;
        }
    });
    let limits = Limits { states: Some(100), ..Limits::default() };
    provoke_within("search stopped: state limit", endless.hash_table([("key", 0)]), limits)
        .proved_by("bound the loop that writes key", repeats(3, writes_key).hash_table([("key", 0)]));
}

#[test]
fn too_many_properties_or_marks() {
    let trivial = || Property::always("true", "", |_| Ok(())).seen_to_fail();
    let with = |count| one(works).properties(vec![trivial(); count]);
    provoke(LIMIT, with(70)).proved_by("two scenarios", with(35));

    let marks: &[&str] = Vec::from_iter((0..40).map(|number| &*format!("mark {number}").leak())).leak();
    let reads = |marks| one(works).property(trivial().where_marked(marks, 1).even_without(marks));
    provoke(LIMIT, reads(marks)).proved_by("two scenarios", reads(&marks[..20]));
}

#[test]
fn too_many_ids_or_sessions() {
    let draws = |count| repeats(count, |ctx| async move { drop(ctx.unique_id()) });
    provoke(LIMIT, draws(20)).proved_by("bound the loop that draws", draws(3));
    let connects = |count| {
        repeats(count, |ctx| async move {
            ctx.zookeeper().close().await.unwrap();
            ctx.zookeeper().connect().await.unwrap();
        })
    };
    provoke(LIMIT, connects(20)).proved_by("bound the loop that connects", connects(3));
}

#[test]
fn too_many_tasks() {
    let spawns = |count| repeats(count, |ctx| async move { ctx.spawn(async {}) });
    provoke(LIMIT, spawns(300)).proved_by("bound the loop that spawns", spawns(3));
}

#[test]
fn too_many_pending_operations() {
    let at_once = one(async |ctx| {
        for work in Vec::from_iter((0..258).map(|_| ctx.work("work"))) {
            work.await;
        }
    });
    provoke(LIMIT, at_once).proved_by("await some", repeats(258, works));
}

#[test]
fn too_many_transactions() {
    let begins = |commits: bool| {
        one(move |ctx| async move {
            let mut open = Vec::new();
            for _ in 0..65 {
                let transaction = Transaction::begin(&ctx, Isolation::Snapshot).await.unwrap();
                if commits { transaction.commit().await.unwrap() } else { open.push(transaction) }
            }
        })
        .documents(Documents::new())
    };
    provoke(LIMIT, begins(false)).proved_by("commit", begins(true));
}

#[test]
fn too_many_sequence_numbers() {
    let nests = |depth| {
        one(move |ctx| async move {
            let mut path = String::new();
            for _ in 0..depth {
                path =
                    ctx.zookeeper().create(&format!("{path}/n-"), b"", CreateMode::PersistentSequential).await.unwrap();
            }
        })
    };
    provoke(LIMIT, nests(5)).proved_by("nest fewer", nests(4));
    let creates = |count| {
        repeats(
            count,
            |ctx| async move { _ = ctx.zookeeper().create("/n-", b"", CreateMode::PersistentSequential).await },
        )
    };
    provoke(LIMIT, creates(66)).proved_by("rounds", creates(3));
}

#[test]
fn a_value_is_too_large() {
    let shows = |per_value| {
        one(move |ctx| async move {
            let ids = Vec::from_iter((0..6).map(|_| ctx.unique_id()));
            for (mark, ids) in ["first", "second"].into_iter().zip(ids.chunks(per_value)) {
                ctx.mark_with(mark, &ids.join(" "));
            }
        })
    };
    provoke(LIMIT, shows(6)).proved_by("split the value", shows(3));
    let adds =
        |by| one(move |ctx| async move { _ = ctx.hash_table().increment("key", by).await }).hash_table([("key", 1)]);
    provoke(LIMIT, adds(i64::MAX)).proved_by("smaller numbers", adds(1));
}

#[test]
fn an_id_names_a_key_or_a_field() {
    let sets = one(async |ctx| {
        _ = ctx.hash_table().set(&format!("job:{}", ctx.unique_id()), 1.into(), Expiration::Never).await
    });
    provoke("unsupported operation", sets.clone().hash_table(HashTable::memcached(2)))
        .proved_by("`.placed(…)`", sets.hash_table(HashTable::memcached(2).placed("job:", 1)));

    let inserts = |document: fn(String) -> Value| {
        one(move |ctx| async move { _ = ctx.documents().insert("jobs", document(ctx.unique_id())).await })
            .documents(Documents::new())
    };
    provoke("unsupported operation", inserts(|id| Value::Doc([(id.into(), 1.into())].into_iter().collect())))
        .proved_by("in values", inserts(|id| doc([("owner", id.into())])));
}

#[test]
fn an_opaque_client_never_repeats() {
    use overtake_sim::program::{OpView, Outcome, Program};
    use overtake_sim::runner::{Cost, Next, Profile, ScriptedRunner};

    let loops = |script| {
        let mut expensive = Profile::BASIC;
        expensive.cost = Cost::Expensive;
        let program = Program::with_runner("script", std::sync::Arc::new(ScriptedRunner::new(expensive, script)));
        one(works).clients_running(1, program)
    };
    let endless = loops((|_| Next::Await(OpView::Choice(2))) as fn(&[_]) -> Next);
    let bounded =
        loops(|past| if past.len() < 3 { Next::Await(OpView::Choice(2)) } else { Next::Exit(Outcome::Finished) });
    provoke("search stopped: behaviour never repeats", endless).proved_by("bound each loop", bounded);
}

#[test]
fn a_log_grows() {
    let logs = |bound: usize| {
        one(move |ctx| async move {
            let mut log = Vec::new();
            while log.len() < bound && ctx.choose(2).await == 1 {
                log.push(1u8);
            }
        })
    };
    provoke("client memory never repeats", logs(usize::MAX))
        .proved_by("bound what grows", logs(3))
        .proved_by("`.memory_may_grow()`", logs(usize::MAX).memory_may_grow());
}
