//! Mistakes in the scenario itself.

use overtake_checker::property::{Requirement, no_program_fails, no_program_panics};
use overtake_checker::{Property, Scenario, scenario};
use overtake_recipes::client::stores::{DocumentsClient, QueuesClient, SearchClient, doc};
use overtake_recipes::{DataEnvironment, FencedResource, Token};
use overtake_sim::program::Context;
use overtake_sim::stores::{Documents, HashTable};

use crate::support::*;

const INVALID: &str = "invalid scenario";

fn empty() -> Scenario {
    scenario("example").property(no_program_panics())
}

async fn consumes(ctx: Context) {
    let message = ctx.queues().receive("jobs").await.unwrap();
    _ = ctx.queues().acknowledge("jobs", &message).await;
}

#[test]
fn a_modifier_comes_too_early() {
    provoke(INVALID, empty().may_fail().clients(1, works))
        .proved_by("move `.may_fail` directly after the `.clients(…)`", empty().clients(1, works).may_fail());
    provoke(INVALID, one(works).counting_from(7).node("/a"))
        .proved_by("after the `.node(…)`", one(works).node("/a").counting_from(7));
    let bare = || scenario("example").clients(1, works);
    provoke(INVALID, bare().seen_to_fail().always("true", |_| Ok(())))
        .proved_by("after the `.property(…)`", bare().always("true", |_| Ok(())).seen_to_fail());
}

#[test]
fn a_number_is_out_of_range() {
    provoke(INVALID, empty().crashes(1)).proved_by("`.clients(2, …)`", empty().crashes(1).clients(2, works));
    provoke(INVALID, empty().clients(13, works)).proved_by("2 or 3", empty().clients(3, works));
    for servers in [0, 6] {
        provoke(INVALID, one(works).servers(servers)).proved_by("1 to 5", one(works).servers(5));
    }
    provoke(INVALID, one(works).attached_to(2)).proved_by("`.servers(3)`", one(works).attached_to(2).servers(3));
    provoke(INVALID, one(works).attached_to(9)).proved_by("`.attached_to(0)`", one(works).attached_to(0));
    let elects = || one(writes_node).elections(1);
    provoke(INVALID, elects().disconnects(255)).proved_by("`.disconnects(1)`", elects().disconnects(1));
}

#[test]
fn an_initial_node_is_invalid() {
    for path in ["", "lock", "/lock/", "//lock"] {
        provoke(INVALID, one(works).node(path)).proved_by("a single `/`", one(works).node("/lock"));
    }
    for path in ["/", "/a"] {
        provoke(INVALID, one(works).node("/a").container(path)).proved_by("remove", one(works).node("/a"));
    }
    provoke(INVALID, one(works).node("/a/b")).proved_by(r#"`.node("/a")`"#, one(works).node("/a/b").node("/a"));
}

#[test]
fn there_is_no_property() {
    let bare = || scenario("example").clients(2, holds);
    provoke(INVALID, bare()).falsified_by("`.property(…)`", bare().property(mutual_exclusion()));
}

#[test]
fn calls_cannot_be_atomic() {
    let table = one(writes_key).hash_table([("key", 0)]);
    for scenario in [one(writes_node).servers(2), one(writes_node).elections(1), table.timeouts(1)] {
        provoke(INVALID, scenario.clone().calls_are_steps()).proved_by("remove `.calls_are_steps()`", scenario);
    }
}

#[test]
fn a_fault_cannot_occur() {
    let case = |scenario: Scenario, advice, fix: fn(Scenario) -> Scenario| {
        provoke("fault cannot occur", scenario.clone()).proved_by(advice, fix(scenario))
    };
    case(one(works).restarts(1), "`.crashes(1)`", |it| it.crashes(1)).proved_by("remove the fault", one(works));
    case(one(writes_node).resyncs(1), "`.servers(3)`", |it| it.servers(3));
    case(one(consumes).redeliveries(1), "`.queues(…)`", |it| it.queues([("jobs", "job")]));
    case(one(writes_key).hash_table([("key", 0)]).node_returns(1), "`.node_losses(1)`", |it| it.node_losses(1));
    for fault in [Scenario::key_expiries, Scenario::evictions, Scenario::node_losses, Scenario::timeouts] {
        case(fault(one(writes_key), 1), "`.hash_table(…)`", |it| {
            it.hash_table(HashTable::default().with_expiring("key", 0))
        });
    }
    case(one(works).spared().crashes(1), "remove `.spared()`", |_| one(works).crashes(1));
}

#[test]
fn a_property_does_not_apply() {
    let case = |scenario: Scenario, requirement, advice, fix: fn(Scenario) -> Scenario| {
        let scenario = scenario.property(no_program_fails().requires(requirement));
        provoke("property does not apply", scenario.clone()).proved_by(advice, fix(scenario));
    };
    case(one(writes_node), Requirement::Ensemble, "`.servers(3)`", |it| it.servers(3));
    case(one(writes_node).search(), Requirement::Ensemble, "`.with_zookeeper()`", |it| it.servers(3).with_zookeeper());
    case(one(writes_node), Requirement::RequestCounts, "`.count_requests()`", Scenario::count_requests);
    case(one(writes_key), Requirement::CallCounts, "`.counting_calls()`", |it| {
        it.hash_table(HashTable::default().counting_calls())
    });
    for requirement in [Requirement::ZooKeeper, Requirement::Documents] {
        case(one(writes_key).hash_table([("key", 0)]), requirement, "`.always(…)`", |_| {
            one(writes_key).hash_table([("key", 0)]).property(key_is_at_most_1("key"))
        });
    }
}

#[test]
fn a_server_is_missing() {
    let case = |scenario: Scenario, advice, fix: fn(Scenario) -> Scenario| {
        provoke("missing server", scenario.clone()).proved_by(advice, fix(scenario));
    };
    case(one(writes_key), "`.hash_table(…)`", |it| it.hash_table([("key", 0)]));
    case(one(writes_node).search(), "`.with_zookeeper()`", Scenario::with_zookeeper);
    case(one(consumes), "`.queues(…)`", |it| it.queues([("jobs", "job")]));
    case(one(async |ctx| _ = ctx.search().query("a").await), "`.search()`", Scenario::search);
    let inserts = one(async |ctx| _ = ctx.documents().insert("carts", doc([("total", 1.into())])).await);
    case(inserts, "`.documents(…)`", |it| it.documents(Documents::new()));
}

#[test]
fn the_resource_is_missing() {
    let writes = one(async |ctx| _ = ctx.resource().write("/lock", Token::None).await).node("/lock");
    provoke(INVALID, writes.clone()).proved_by("`.resource()`", writes.resource());
}

#[test]
fn a_property_panics() {
    let table = || one(writes_key).hash_table(HashTable::default());
    provoke("property panicked", table().always("is 1", |view| ensure(view.item("key").unwrap() == 1.into())))
        .proved_by("does not exist yet", table().property(key_is_at_most_1("key")));
    let second = Property::always("idle", "", |view| ensure(!view.client(1).is_marked("holds")));
    let alone = one(holds).property(second);
    provoke("property panicked", alone.clone()).falsified_by("client that it reads", alone.clients(1, holds));
}
