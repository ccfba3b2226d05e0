//! Commands whose SQL can tell whether time passes between statements.

use super::config::finding;
use super::expect;
use super::real_postgres::folder;
use crate::command_line_common::{Folder, Ran};

fn run(schema: &str, queries: &[&str]) -> Ran {
    let setup = format!("./client \"{schema}\"");
    folder().run(&[&["run", "--postgres", "--deny-warnings", "--setup", &setup, "--", "./client"], queries].concat())
}

#[test]
#[ignore = "needs postgresql"]
fn concurrent_transactions_start_at_different_times() {
    let (schema, insert) = ("create table pings (at timestamptz primary key)", "insert into pings values (now())");
    for queries in [&[insert][..], &["begin", insert, "commit"]] {
        expect(&run(schema, queries), 0, &["each change of a server takes 1 ms"]);
    }
}

#[test]
#[ignore = "needs postgresql"]
fn the_order_of_commits_makes_no_difference_in_a_time_of_day_or_an_interval() {
    let schema = "create table opened as select now() as at; create table visits (at timestamptz, clock time, \
                  since interval, remaining interval)";
    let visit = "insert into visits select now(), localtime, now() - at, at + interval '1 hour' - now() from opened";
    expect(&run(schema, &[visit]), 0, &["the clock is frozen between requests"]);
}

/// A sender takes the mails that were queued since its last look, less an overlap.
fn outbox(overlap: &str) -> Folder {
    let send = format!(
        r#"["./client", "begin",
            "update mails set sent = true where at >= (select at - interval '{overlap}' from looked)",
            "update looked set at = now()", "commit""#
    );
    let folder = folder();
    let scenario = format!(
        r#"[[scenario]]
        name = "outbox"
        postgres = true
        setup = ["./client", "create table mails (at timestamptz, sent bool)",
            "create table looked as select now() as at"]
        check = {send}, "select 1 / count(*) from mails where sent"]
        [[scenario.client]]
        command = ["./client", "begin", "insert into mails values (now(), false)", "commit"]
        [[scenario.client]]
        command = {send}]"#
    );
    folder.write("overtake.toml", &scenario);
    folder
}

#[test]
#[ignore = "needs postgresql"]
fn a_commit_behind_the_cursor_is_found_and_replays() {
    let (buggy, fixed) = (outbox("0"), outbox("1 minute"));
    expect(&buggy.run(&["check", "outbox"]), 1, &["the check passes", "each request takes 1 ms in this run"]);
    let trace = finding(&buggy, ".trace");
    expect(&buggy.run(&["replay", &trace]), 0, &["still violates"]);
    expect(&fixed.run(&["check", "outbox"]), 0, &["further runs, each request took 1 ms"]);
}
