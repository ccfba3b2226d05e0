//! Messages about commands use the terms of flags and `overtake.toml`, and none of Rust.

use super::config::{scenario, with_config};
use super::{expect, run};
use crate::command_line_common::Ran;

#[track_caller]
fn expect_without_rust(ran: &Ran, code: i32, texts: &[&str]) {
    expect(ran, code, texts);
    for rust in ["`.", "Limits::", "Property::", "Duration::", "panics", "proved", "ready task"] {
        assert!(!ran.out.contains(rust) && !ran.err.contains(rust), "{rust}: {ran:?}");
    }
}

#[test]
fn run_names_flags() {
    expect_without_rust(&run("", "racy"), 1, &["falsified ./client", "`--ignore PATTERN`", "`--check CMD`"]);
    expect_without_rust(&run("-v", "atomic"), 0, &["holds ./client", "no program fails"]);
    expect_without_rust(&run("--restarts 1", "atomic"), 5, &["`--crashes 1`"]);
    expect_without_rust(&run("--evictions 1", "atomic"), 5, &["there is no memcached", "`--memcached`"]);
    expect_without_rust(&run("--time 1ms", "lock 2"), 3, &["raise --time,"]);
}

#[test]
fn a_file_names_keys() {
    let folder = with_config(&scenario("count", "command = './client racy'"));
    let advice = ["`ignore = [\"PATTERN\"]`", "`check = \"CMD\"`"];
    expect_without_rust(&folder.run(&["check", "count"]), 1, &[&advice[..], &["(expected: holds)"]].concat());
    expect_without_rust(&folder.run(&[]), 1, &advice);
    expect_without_rust(&folder.run(&["list"]), 0, &["count holds"]);
}

#[test]
fn a_process_reorders_threads() {
    expect_without_rust(&run("--clients 1 -v", "thread-order"), 1, &["Client 1 runs its newest thread first"]);
}

#[test]
fn a_broken_zookeeper_connection_is_a_connection_loss() {
    let bounds = "2 clients, 1 connection loss to ZooKeeper, 1 connection loss";
    expect(&run("--zookeeper --connection-losses 1", "racy"), 1, &[bounds]);
}

#[test]
fn the_reply_to_info_is_abridged() {
    let found = run("--check './client expect 1' -v", "send INFO");
    expect(&found, 1, &["INFO: \"# Server…\""]);
    assert!(!found.out.contains("redis_version"), "{}", found.out);
}
