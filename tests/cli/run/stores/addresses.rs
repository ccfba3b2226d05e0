//! Logins, replica sets, TLS, Sentinel and Cluster.

use super::{SERIAL, command, expect, folder, run};
use crate::command_line_common::ran;

#[test]
fn redis_accepts_any_login() {
    for login in ["AUTH secret", "AUTH app secret"] {
        expect(&run("", &format!("login '{login}'")), 1, &[SERIAL]);
    }
    expect(&run("--clients 1", "send 'INCR count' 'HELLO 2 AUTH app secret'"), 0, &[]);
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn a_real_server_confirms_a_client_with_a_login() {
    let folder = folder();
    expect(&ran(&mut command(&folder, "--save overtake.toml", "login 'AUTH app secret'")), 1, &[]);
    let trace = crate::run::config::finding(&folder, ".trace");
    expect(&folder.run(&["replay", "--real", &trace]), 0, &["confirmed on Redis"]);
}

#[test]
fn what_is_not_simulated_is_named_with_its_cure() {
    for (client, texts) in [
        ("tls 6379", ["the simulated Redis has no TLS", "turn off TLS"]),
        ("tls 27017", ["the simulated MongoDB has no TLS", "turn off TLS"]),
        ("tls 26379", ["Redis Sentinel", "client for a single server"]),
        ("send 'SENTINEL MASTERS'", ["Redis Sentinel", "client for a single server"]),
        ("send 'CLUSTER SLOTS'", ["Redis Cluster", "client for a single server"]),
        ("send READONLY", ["Redis Cluster", "client for a single server"]),
        ("scram", ["does not know logins", "remove the user and the password"]),
    ] {
        expect(&run("--mongodb --may-fail", client), 6, &texts);
    }
}

#[test]
fn the_replica_set_has_the_name_that_the_command_gives() {
    expect(&run("--mongodb", "replica-set mongodb://localhost/?replicaSet=rs0"), 0, &[]);
    let folder = folder();
    let unknown = || ran(&mut command(&folder, "--mongodb", "replica-set rs0"));
    expect(&unknown(), 6, &["has rejected the simulated MongoDB", "make it `replicaSet=world`"]);
    folder.write(".env", "URI=mongodb://localhost/?w=1&replicaSet=rs0&retryWrites=true\n");
    expect(&unknown(), 0, &[]);
}

#[test]
fn a_failure_beside_an_idle_driver_is_a_counterexample() {
    expect(&run("--mongodb", "unused-mongodb"), 1, &["no program fails"]);
}

#[test]
fn a_client_lists_its_own_connections() {
    expect(&run("", "list"), 0, &["shows only its own connections"]);
}
