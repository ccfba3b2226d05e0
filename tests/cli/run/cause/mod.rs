//! The cause of a counterexample names the two steps whose order decides it.

#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod client;

use std::path::PathBuf;
use std::sync::LazyLock;

use super::config::finding;
use super::{command, compile, expect, folder, postgres, real_postgres, run};
use crate::command_line_common::{Folder, Ran, ran};

fn scripted(flags: &str, script: &[&str]) -> Ran {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("cause-client", include_str!("client.rs"), &[]));
    let folder = Folder::new();
    std::os::unix::fs::symlink(&*CLIENT, folder.path().join("client")).unwrap();
    ran(command(&folder, flags, "").args(script))
}

fn on_postgres(queries: &[&str]) -> Ran {
    ran(&mut postgres::command(&real_postgres::folder(), "", queries))
}

fn one_line(ran: &Ran) -> String {
    ran.out.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// That the tested steps are requests of different clients, and start with these texts.
#[track_caller]
fn expect_race(ran: &Ran, requests: [&str; 2]) {
    expect(ran, 1, &["The violation disappears if step "]);
    let text = one_line(ran);
    let claim = text.split("disappears if step ").nth(1).unwrap().split('.').next().unwrap();
    let rows = <[&str; 2]>::from(claim.split_once(" waits for step ").unwrap()).map(|number| {
        let rows = ran.out.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
        let row = rows.filter(|words| words.contains(&"client")).rfind(|words| words[0] == number).unwrap();
        let client = row.iter().position(|word| *word == "client").unwrap();
        (row[client + 1], row[client + 2..].join(" "))
    });
    let are_named = rows.iter().zip(requests).all(|((_, row), request)| row.starts_with(request));
    assert!(are_named && rows[0].0 != rows[1].0, "{}", ran.out);
}

const PAYOUT: [&str; 4] = ["GET paid", "unless-set", "SET paid 1", "result paid"];

#[test]
fn a_harmless_race_for_a_cache_is_neither_blamed_nor_shown() {
    let cache =
        ["GET cached:a", "SET cached:a on", "GET cached:b", "SET cached:b on", "GET cached:c", "SET cached:c on"];
    let ran = scripted("", &[&cache[..], &PAYOUT].concat());
    expect_race(&ran, ["GET paid", "SET paid"]);
    assert!(!ran.out.contains("cached:a on →"), "{}", ran.out);
}

#[test]
fn a_read_of_the_same_key_is_not_blamed_unless_it_decides() {
    let ran = scripted("", &["GET count", "GET other", "EXISTS count", "SET count $", "STRLEN count", "INCR done"]);
    expect_race(&ran, ["EXISTS count", "SET count"]);
    let ran = scripted("", &["GET paid", "unless-set", "STRLEN paid", "SET paid 1", "result paid"]);
    expect_race(&ran, ["GET paid", "SET paid"]);
}

#[test]
fn the_read_and_the_write_may_be_a_sleep_apart() {
    expect_race(&scripted("", &["GET count", "sleep", "SET count $"]), ["GET count", "SET count"]);
}

#[test]
fn two_writes_race_if_no_read_does() {
    let ran = scripted("", &["INCR ticket", "SET owner $"]);
    expect(&ran, 1, &["wrote `ticket` in step", "before client", "The violation disappears"]);
}

#[test]
fn the_race_of_two_clients_is_named_although_a_third_has_it_too() {
    let ran = run("--clients 3", "racy");
    expect(&ran, 1, &["client 2 read `count` in step 2, client 1 wrote it in step 4, and client 2 wrote it in step 5"]);
    assert!(!one_line(&ran).contains("disappears"), "{}", ran.out);
}

#[test]
fn the_tasks_of_one_client_race() {
    let ran = run("--clients 1 --check './client expect 2'", "threads");
    expect(&ran, 1, &["read `count` in step 2, another of its tasks wrote it in step 3", "step 2 waits for step 3"]);
}

#[test]
fn a_late_start_is_named_only_if_it_is_the_cause() {
    let texts = ["starts 10 s late; the violation disappears if it starts on time"];
    expect(&run("--without serial", "timestamp 10"), 1, &texts);
    let ran = scripted("", &[&["sleep"], &PAYOUT[..]].concat());
    assert!(ran.code == 1 && !one_line(&ran).contains("starts on time"), "{}", ran.out);
}

#[test]
fn taking_a_lock_is_not_blamed_for_a_pause() {
    let ran = run("--pauses 1", "lock 1");
    expect(&ran, 1, &["and still held it when", "reaches the end of its TTL"]);
    assert!(!one_line(&ran).contains("disappears"), "{}", ran.out);
}

#[test]
fn a_replay_and_its_page_have_the_same_cause() {
    let (folder, cause) = (folder(), "The violation disappears if step 2 waits for step 3.");
    expect(&ran(&mut command(&folder, "--save overtake.toml", "racy")), 1, &[cause]);
    expect(&folder.run(&["replay", "--html", &finding(&folder, ".trace")]), 0, &[cause]);
    assert!(folder.read(&finding(&folder, ".html")).contains(cause));
}

#[test]
#[ignore = "needs postgresql"]
fn a_commit_is_named_with_its_write_and_a_long_statement_keeps_its_condition() {
    let columns: Vec<_> = (0..40).map(|at| format!("c.id as column_number_{at}")).collect();
    let (wide, sum) = (format!("select {} from c where id = 2", columns.join(", ")), "select sum(n) from c");
    let ran = on_postgres(&["begin", sum, "insert into c values (2 + nextval('s'), $ + 1)", &wide, "commit"]);
    expect_race(&ran, [sum, "commit"]);
    expect(&ran, 1, &["read `c` in step", "committed a write to it (step", "select … from c where id = 2"]);
}

#[test]
#[ignore = "needs postgresql"]
fn the_read_that_misses_a_write_stands_for_its_snapshot() {
    let begin = "begin isolation level repeatable read";
    let ran = on_postgres(&[
        begin,
        "select 1",
        "select sum(n) from c",
        "insert into c values (2 + nextval('s'), $ + 1)",
        "commit",
    ]);
    expect(&ran, 1, &["read `c` in step "]);
    let text = one_line(&ran);
    let number = text.split("read `c` in step ").nth(1).unwrap().split([' ', ',']).next().unwrap();
    assert!([1, 2].iter().any(|it| text.contains(&format!(" {number} client {it} select sum(n)"))), "{}", ran.out);
}
