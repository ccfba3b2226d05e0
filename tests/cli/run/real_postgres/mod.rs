//! `replay --real` on a stock PostgreSQL.

#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod client;

use std::path::PathBuf;
use std::sync::LazyLock;

use super::config::finding;
use super::{compile, expect};
use crate::command_line_common::{Folder, Ran};

pub const SCHEMA: &str =
    "create table c (id int primary key, n int); insert into c values (1, 0), (2, 0); create sequence s";
pub const READ: &str = "select n from c where id = 1";
pub const WRITE: &str = "update c set n = $ + 1 where id = 1";
pub const INCREMENT: &str = "update c set n = n + 1 where id = 1";

/// A folder in which `./client` is the test program.
pub fn folder() -> Folder {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("postgres-client", include_str!("client.rs"), &[]));
    let folder = Folder::new();
    std::os::unix::fs::symlink(&*CLIENT, folder.path().join("client")).unwrap();
    folder
}

/// Finds a counterexample that has this step, and replays it on real servers.
#[track_caller]
fn replay(flags: &str, queries: &[&str], step: &str) -> Ran {
    let folder = folder();
    let setup = format!("./client '{SCHEMA}'");
    let run = ["run", "--postgres", "--name", "bug", "--save", "overtake.toml", "--setup", &setup];
    let flags = shlex::split(flags).unwrap();
    let flags: Vec<_> = flags.iter().map(String::as_str).collect();
    expect(&folder.run(&[&run, &flags[..], &["--", "./client"], queries].concat()), 1, &[]);
    let trace = finding(&folder, ".trace");
    assert!(folder.read(&trace).contains(step), "{}", folder.read(&trace));
    folder.run(&["replay", "--real", &trace])
}

#[track_caller]
fn confirms(flags: &str, queries: &[&str], step: &str) {
    expect(&replay(flags, queries, step), 0, &["confirmed on PostgreSQL"]);
}

#[test]
#[ignore = "needs postgresql; cargo test --test cli real -- --ignored"]
fn a_lost_update_is_confirmed_with_notifications_and_generated_values() {
    let generated = "select now(), gen_random_uuid()";
    confirms("", &["select nextval('s')", "listen news_$", "notify news_$", generated, READ, WRITE], "notification");
}

#[test]
#[ignore = "needs postgresql; cargo test --test cli real -- --ignored"]
fn the_victim_of_a_deadlock_is_forced_and_the_survivor_resumes() {
    let (first, second) = ("update c set n = n + 1 where id = $", "update c set n = n + 1 where id = 3 - $");
    // The check divides by zero if only one client has committed.
    let flags = r#"--may-fail --check "./client 'select 1 / (sum(n) - 2) from c'""#;
    confirms(flags, &["select nextval('s')", "begin", first, second, "commit"], "40P01");
}

#[test]
#[ignore = "needs postgresql; cargo test --test cli real -- --ignored"]
fn a_statement_is_stopped_before_its_commit() {
    confirms(
        "",
        &["insert into c select 2 + nextval('s'), 7 where not exists (select from c where n = 7)"],
        "one step",
    );
}

#[test]
#[ignore = "needs postgresql; cargo test --test cli real -- --ignored"]
fn faults_are_forced() {
    confirms("--clients 1 --connection-losses 1", &["begin", INCREMENT, "commit"], "no answer to commit");
    confirms("--clients 1 --crashes 1 --restarts 1", &[INCREMENT, "begin", INCREMENT, "commit"], "process dies");
}

#[test]
#[ignore = "needs postgresql and redis-server; cargo test --test cli real -- --ignored"]
fn redis_runs_beside_it() {
    let replayed = replay("--redis", &[INCREMENT, READ, "redis SET cache $"], "SET cache");
    expect(&replayed, 0, &["confirmed on Redis", "and PostgreSQL"]);
}

#[test]
#[ignore = "needs postgresql; cargo test --test cli real -- --ignored"]
fn a_difference_is_reported() {
    // Only the server of a check has this setting.
    let setting = "coalesce(current_setting('overtake.gate', true), 'stock')";
    let replayed = replay("", &[&format!("select {setting}"), READ, WRITE], "('on')");
    expect(&replayed, 10, &["not confirmed", "in the trace: ('on')", "real: ('stock')"]);
    let replayed = replay("", &[&format!("update c set n = length({setting}) where id = 2"), READ, WRITE], "UPDATE 1");
    expect(&replayed, 10, &["at the end, a row of c", "in the trace: (2, 2)", "real: (2, 5)"]);
}

#[test]
#[ignore = "needs postgresql; cargo test --test cli real -- --ignored"]
fn what_a_stock_server_cannot_repeat_is_no_difference() {
    expect(&replay("", &["select random()", READ, WRITE], "random"), 3, &["cannot be forced", "random values"]);
    let reread = "select set_config('my.n', n::text, true) from c where id = 1; \
                select 1 / (n::text = current_setting('my.n'))::int from c where id = 1";
    expect(&replay("", &[reread, INCREMENT], "set_config"), 3, &["cannot be forced", "between two statements"]);
}
