//! Help can say "add this call" because the position of a builder call does not matter.

use overtake_checker::Scenario;
use overtake_sim::stores::{HashTable, Stores};
use overtake_sim::world::{Budget, Setup};

use crate::support::{exclusive, one, works};

type Call = fn(Scenario) -> Scenario;

fn setup(scenario: &Scenario) -> Setup {
    let _guard = exclusive();
    scenario.world().unwrap().setup().clone()
}

fn permutations(scenario: Scenario, calls: &[Call]) -> Vec<Scenario> {
    if calls.is_empty() {
        return vec![scenario];
    }
    let starting_with =
        |at: usize| permutations(calls[at](scenario.clone()), &[&calls[..at], &calls[at + 1..]].concat());
    (0..calls.len()).flat_map(starting_with).collect()
}

/// Asserts that every order of the calls builds the same world, and returns its setup.
#[track_caller]
fn in_any_order(calls: &[Call]) -> Setup {
    let meaning = |scenario: &Scenario| {
        let Setup { zookeeper, stores, budget, zxids, .. } = setup(scenario);
        (zookeeper, stores, budget, zxids, scenario.bounds(), scenario.counts_pauses(), scenario.may_grow())
    };
    let all = permutations(one(works), calls);
    let first = meaning(&all[0]);
    for other in &all[1..] {
        assert_eq!(meaning(other), first);
    }
    setup(&all[0])
}

fn table(value: i64) -> Stores {
    Stores { dht: Some(HashTable::default().with("key", value)), ..Stores::default() }
}

#[test]
fn connection_losses_apply_to_the_servers_of_the_finished_scenario() {
    let calls: [Call; 3] = [|it| it.connection_losses(2), |it| it.stores(table(0)), Scenario::with_zookeeper];
    for (count, timeouts, disconnects) in [(1, 0, 2), (2, 2, 0), (3, 2, 2)] {
        assert_eq!(in_any_order(&calls[..count]).budget, Budget { timeouts, disconnects, ..Budget::NONE });
    }
}

#[test]
fn stores_add_up() {
    let stores = in_any_order(&[|it| it.stores(table(0)), |it| it.queues([("jobs", "job")]), Scenario::search]).stores;
    assert!(stores.dht.is_some() && stores.messages.is_some() && stores.search.is_some());
}

#[test]
fn a_node_may_come_before_its_parent() {
    let setup = in_any_order(&[|it| it.node("/a").counting_from(7), |it| it.node("/a/b"), |it| it.container("/a/b/c")]);
    assert_eq!(setup.zookeeper.nodes().count(), 4);
}

#[test]
fn the_last_call_for_a_setting_wins() {
    let both = || one(works).search().with_zookeeper();
    let budget = |timeouts, disconnects| Budget { timeouts, disconnects, ..Budget::NONE };
    assert_eq!(both().connection_losses(2).timeouts(1).budget(), budget(1, 2));
    assert_eq!(both().connection_losses(2).disconnects(0).budget(), budget(2, 0));
    assert_eq!(both().timeouts(1).connection_losses(2).budget(), budget(2, 2));
    assert_eq!(both().connection_losses(2).with_budget(Budget::NONE).budget(), Budget::NONE);
    assert_eq!(setup(&one(works).hash_table([("key", 1)]).stores(table(2))).stores, table(2));
    assert_eq!(setup(&one(works).stores(table(2)).hash_table([("key", 1)])).stores, table(1));
    assert!(!setup(&one(works).stores(table(2)).stores(Stores::default())).stores.any());
}

#[test]
fn modifiers_apply_to_the_clients_added_last() {
    let clients = setup(&one(works).search().may_fail().clients(1, works)).clients;
    assert!(clients[0].may_fail && !clients[1].may_fail);
}

#[cfg(all(feature = "host", target_os = "linux", target_env = "gnu"))]
mod production {
    use overtake_sim::stores::Redis;

    use super::*;

    #[test]
    fn redis_keeps_its_contents() {
        let contents: Call = |it| it.with_redis([Redis::default(), Redis::default().with("key", "1")]);
        let servers: [(Call, usize); 2] = [(Scenario::redis, 2), (|it| it.redis_servers(3), 3)];
        for (server, count) in servers {
            let setup = in_any_order(&[server, contents, |it| it.connection_losses(1), |it| it.stores(table(0))]);
            assert_eq!((setup.stores.redis.len(), setup.stores.redis[1].get("key")), (count, Some("1".into())));
            assert_eq!(setup.budget, Budget { timeouts: 1, ..Budget::NONE });
        }
    }

    #[test]
    fn memcached_keeps_its_contents_and_rules() {
        let setup = in_any_order(&[|it| it.memcached(3), |it| it.hash_table([("a", 1), ("b", 2)])]);
        assert_eq!(setup.stores.dht, Some(HashTable::memcached(3).with("a", 1).with("b", 2)));
    }

    #[test]
    fn zookeeper_stays_beside_a_store() {
        let setup = in_any_order(&[Scenario::zookeeper, Scenario::with_zookeeper, Scenario::redis, |it| {
            it.connection_losses(1)
        }]);
        assert_eq!(setup.budget, Budget { timeouts: 1, disconnects: 1, ..Budget::NONE });
    }

    #[cfg(feature = "mongodb")]
    #[test]
    fn mongodb_keeps_its_contents_and_rules() {
        fn carts() -> overtake_sim::stores::Documents {
            [("shop.carts", overtake_recipes::client::stores::doc([("total", 0.into())]))].into()
        }
        let setup = in_any_order(&[Scenario::mongodb, |it| it.documents(carts())]);
        assert_eq!(setup.stores.documents, Some(carts().for_machines()));
    }
}
