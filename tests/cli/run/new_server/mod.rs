//! A new server is its own module and one row of the registry. Nothing else in Overtake knows this one.

mod client;
mod tally;

use overtake::{CommandLine, Exit, Scenario, scenario};
use overtake_host::registry::{self, Entry};
use overtake_sim::world::Fault;

use super::*;

static ROW: [Entry; 1] = [Entry { kind: &tally::KIND, acceptor: tally::acceptor, serve: None }];

fn increments(locks: bool) -> Scenario {
    registry::add(&ROW);
    let client = move |host: overtake::Context| async move { client::increment(&host.address(&tally::KIND, 0), locks) };
    scenario("increments").server(&tally::KIND, 1).clients(2, client).in_processes().serializable()
}

#[test]
fn closures_are_checked_against_it() {
    let finding = increments(false).falsify(SERIAL);
    assert!(finding.because.contains("the tally is 1, and would be 2"), "{}", finding.because);
    increments(true).prove();
}

#[test]
fn its_lock_ends_with_a_crashed_holder() {
    increments(true).crashes(1).property(overtake::property::nobody_waits_forever()).prove();
}

#[test]
fn its_own_fault_is_injected() {
    let finding = increments(true).node_restarts(1).falsify(SERIAL);
    assert!(finding.trace.to_string().contains("the tally restarts"), "{}", finding.trace);
}

#[test]
fn a_fault_that_it_does_not_have_is_refused() {
    assert_eq!(increments(true).cannot_strike(Fault::Timeout), None);
    assert!(increments(true).cannot_strike(Fault::Eviction).is_some());
}

#[test]
fn it_has_a_flag_a_variable_and_a_key() {
    registry::add(&ROW);
    let (folder, client) = (Folder::new(), compile("tally-client", include_str!("client.rs"), &[]));
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let (out, saved, client) = (path("findings"), path("saved.toml"), client.to_str().unwrap());
    let overtake = |words: &[&str]| CommandLine::new(Vec::new()).run_from(["overtake"].iter().chain(words));

    assert_eq!(overtake(&["run", "--tally", "--out", &out, "--", client, "locked"]), Exit::AsExpected);
    assert_eq!(overtake(&["run", "--tally", "--out", &out, "--save", &saved, "--", client]), Exit::Falsified);
    let restarts = ["run", "--tally", "--node-restarts", "1", "--out", &path("restarts"), "--", client, "locked"];
    assert_eq!(overtake(&restarts), Exit::Falsified);
    assert!(std::fs::read_to_string(&saved).unwrap().contains("tally = true"));
    let trace = std::fs::read_dir(&out).unwrap().map(|entry| entry.unwrap().path());
    let trace = trace.filter(|path| path.extension().is_some_and(|it| it == "trace")).last().unwrap();
    assert!(std::fs::read_to_string(&trace).unwrap().contains("set 1"));
    assert_eq!(overtake(&["--config", &saved, "replay", trace.to_str().unwrap()]), Exit::AsExpected);
}
