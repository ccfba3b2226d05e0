//! A closure that keeps a generated id in a static gets a process of its own.

use std::sync::OnceLock;

use overtake::{Context, Scenario, scenario};
use overtake_recipes::Environment;

/// The id is not generated at the start, which the checker runs once in advance.
async fn announce(host: Context) {
    static INSTANCE: OnceLock<String> = OnceLock::new();
    host.work("start").await;
    host.mark_with("instance", INSTANCE.get_or_init(|| host.unique_id()));
    host.work("serve").await;
}

fn have_distinct_ids(scenario: Scenario) -> Scenario {
    scenario.always("instances have distinct ids", |world| {
        let ids: Vec<_> = world.clients().filter_map(|client| client.mark("instance")).collect();
        if ids.len() == 2 && ids[0] == ids[1] { Err("both have one id".into()) } else { Ok(()) }
    })
}

#[test]
fn each_client_has_its_own_instance_id() {
    have_distinct_ids(scenario("instances").redis().clients(2, announce)).seen_to_fail().prove();
}
