//! Complete searches that prove less than their scenario claims.

use overtake_checker::property::{Requirement, no_program_fails, no_program_panics};
use overtake_checker::{Property, scenario};
use overtake_recipes::{Environment, Watch, ZkError, ZooKeeper};
use overtake_sim::program::Context;

use crate::support::*;

const VACUOUS: &str = "vacuous property";

fn somebody_holds() -> Property {
    Property::sometimes("somebody holds", |view| view.clients().any(|client| client.is_marked("holds")))
}

async fn holds_forever(ctx: Context) {
    loop {
        holds(ctx.clone()).await;
    }
}

#[test]
fn a_goal_is_not_reached() {
    let idle = one(works).property(somebody_holds());
    provoke("expected state never reached", idle.clone()).proved_by("add the clients", idle.clients(1, holds));
    provoke("expected state never reached", one(holds_forever))
        .proved_by("`Property::sometimes`", one(holds_forever).property(somebody_holds()));
}

#[test]
fn no_state_is_quiescent() {
    let endless = || one(holds_forever).property(somebody_holds());
    provoke(VACUOUS, endless().at_rest("false", |_| ensure(false)))
        .falsified_by("bound the clients' loops", one(holds).at_rest("false", |_| ensure(false)))
        .falsified_by("`.always(…)`", endless().always("false", |_| ensure(false)));
}

#[test]
fn nobody_is_notified() {
    let deletes = one(async |ctx| _ = ctx.zookeeper().delete("/a", None).await).node("/a");
    let deletes = deletes.property(Property::at_most_notified("no herd", "", 1));
    let waits = async |ctx: Context| {
        if let Ok((_, _, mut watch)) = ctx.zookeeper().watch_data("/a").await {
            watch.next().await;
        }
    };
    provoke(VACUOUS, deletes.clone()).proved_by("waits on a watch", deletes.clients(1, waits));
}

#[test]
fn a_liveness_goal_holds_initially() {
    let goal = |wanted| {
        one(holds).property(Property::eventually("goal", "", move |view| view.client(0).is_marked("holds") == wanted))
    };
    provoke(VACUOUS, goal(false)).proved_by("have to reach", goal(true));
}

#[test]
fn too_few_clients_set_the_mark() {
    let lock = || scenario("lock").property(mutual_exclusion());
    provoke(VACUOUS, lock().clients(1, holds)).falsified_by("`.clients(2, …)`", lock().clients(2, holds));
    provoke(VACUOUS, lock().clients(2, works)).falsified_by(r#"`ctx.mark("holds")`"#, lock().clients(2, holds));
    provoke(VACUOUS, lock().clients(1, holds).clients(1, works))
        .falsified_by("set the mark", lock().clients(1, holds).clients(1, holds))
        .proved_by(
            r#"`.even_without(&["holds"])`"#,
            lock().even_without(&["holds"]).clients(1, holds).clients(1, works),
        );
}

#[test]
fn a_property_reads_the_wrong_data() {
    let table = || one(writes_key).hash_table([("key", 0), ("other", 0)]);
    let reads = |key| table().property(key_is_at_most_1(key));
    provoke(VACUOUS, reads("kye"))
        .proved_by("spelling", reads("key"))
        .proved_by(r#"`.even_without(&["kye"])`"#, reads("kye").even_without(&["kye"]));
    provoke(VACUOUS, reads("other"))
        .proved_by("what the clients write", reads("key"))
        .proved_by("`.seen_to_fail()`", reads("other").seen_to_fail())
        .proved_by("`.seen_to_fail()`", table().property(key_is_at_most_1("other").seen_to_fail()));
    let trivial = table().always("true", |_| Ok(()));
    provoke(VACUOUS, trivial.clone()).proved_by("`.seen_to_fail()`", trivial.seen_to_fail());
}

#[test]
fn no_client_uses_what_a_property_requires() {
    let both = || one(writes_key).hash_table([("key", 0)]).with_zookeeper();
    for requirement in [Requirement::ZooKeeper, Requirement::ExpiringKeys] {
        provoke(VACUOUS, both().property(no_program_fails().requires(requirement)))
            .proved_by("`.always(…)`", both().property(key_is_at_most_1("key")));
    }
    let marks = |value| {
        let client = move |ctx: Context| async move {
            writes_node(ctx.clone()).await;
            ctx.mark_with("holds", value);
        };
        one(client).property(no_program_fails().where_marked(&["holds"], 1).requires(Requirement::MarkedNodes))
    };
    provoke(VACUOUS, marks("token")).proved_by("`ctx.mark_with`", marks("/lock"));
}

#[test]
fn a_fault_is_never_injected() {
    let sessions = one(works).expiries(1);
    provoke("fault never injected", sessions.clone()).proved_by("`.expiries(0)`", sessions.expiries(0));
    let connections = one(works).connection_losses(1);
    provoke("fault never injected", connections.clone()).proved_by("`.disconnects(0)`", connections.disconnects(0));
    let keys = one(writes_key).hash_table([("key", 0)]).key_expiries(1);
    provoke("fault never injected", keys.clone())
        .proved_by("`.key_expiries(0)` or `--key-expiries 0`", keys.key_expiries(0));
}

#[test]
fn the_mark_of_a_fault_window_is_misspelt() {
    let holds_and_works = async |ctx: Context| {
        holds(ctx.clone()).await;
        works(ctx).await;
    };
    let hit = |mark| one(holds_and_works).hit_while(mark).crashes(1);
    provoke("fault window never opens", hit("hold")).proved_by("`.hit_while(…)`", hit("holds"));
}

#[test]
fn every_run_fails() {
    async fn deletes(ctx: Context) -> Result<(), ZkError> {
        ctx.zookeeper().delete("/a", None).await
    }
    let fails = || scenario("example").clients(1, deletes).property(no_program_panics());
    provoke("every run fails", fails().may_fail())
        .proved_by("fix the cause", fails().may_fail().node("/a"))
        .falsified_by("without `.may_fail()`", fails());
}

#[test]
fn a_task_writes_after_the_return() {
    let leaves = one(async |ctx| drop(ctx.spawn_background(writes_node(ctx.clone()))));
    provoke("write after return", leaves.clone())
        .proved_by("await", one(async |ctx| ctx.spawn_background(writes_node(ctx.clone())).await))
        .proved_by("abort", one(async |ctx| ctx.spawn_background(writes_node(ctx.clone())).abort()))
        .proved_by("`.crashes(1)`", leaves.crashes(1));
}
