//! `run --postgres`: starting and stopping the server, and the other commands on its traces.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::config::finding;
use super::real_postgres::{INCREMENT, READ, SCHEMA, WRITE, folder};
use super::{SERIAL, expect};
use crate::command_line_common::{Folder, overtake, ran};

pub(super) fn command(folder: &Folder, flags: &str, queries: &[&str]) -> Command {
    let mut command = overtake(folder);
    command.args(["run", "--postgres", "--name", "sale", "--setup", &format!("./client '{SCHEMA}'")]);
    command.args(shlex::split(flags).unwrap()).args(["--", "./client"]).args(queries);
    command
}

#[track_caller]
pub(super) fn check(flags: &str, queries: &[&str], code: i32, texts: &[&str]) {
    expect(&ran(&mut command(&folder(), flags, queries)), code, texts);
}

#[test]
fn a_missing_server_names_its_package() {
    let ran = ran(&mut command(&folder(), "--postgres-bin .", &[READ]));
    expect(&ran, 5, &["PostgreSQL not found", ". has no `initdb`", "install the package `postgresql`"]);
}

/// A folder with these scripts, which the user `nobody` can run.
pub(super) fn installation(scripts: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir_in("/tmp").unwrap();
    for (name, script) in scripts {
        std::fs::write(folder.path().join(name), format!("#!/bin/sh\n{script}\n")).unwrap();
    }
    for name in scripts.iter().map(|(name, _)| *name).chain([""]) {
        std::fs::set_permissions(folder.path().join(name), PermissionsExt::from_mode(0o755)).unwrap();
    }
    folder
}

/// One of the real server's programs.
pub(super) fn installed(name: &str) -> PathBuf {
    let find = "command -v initdb || ls /usr/lib/postgresql/*/bin/initdb | tail -n 1";
    let initdb = String::from_utf8(Command::new("sh").args(["-c", find]).output().unwrap().stdout).unwrap();
    Path::new(initdb.trim()).canonicalize().unwrap().with_file_name(name)
}

#[track_caller]
fn refuses(installation: &Path, texts: &[&str]) {
    expect(&ran(command(&folder(), "", &[READ]).env("OVERTAKE_POSTGRES_BIN", installation)), 5, texts);
}

#[test]
fn an_old_server_is_refused() {
    let old = installation(&[("initdb", ""), ("postgres", "echo 'postgres (PostgreSQL) 14.2'")]);
    refuses(old.path(), &["has PostgreSQL 14.2, and a check needs 15 or later"]);
}

#[test]
fn a_server_that_does_not_start_is_quoted() {
    let broken =
        installation(&[("initdb", "echo 'no room' >&2; exit 1"), ("postgres", "echo 'postgres (PostgreSQL) 15'")]);
    refuses(broken.path(), &["PostgreSQL failed", "> no room"]);
}

#[test]
#[ignore = "needs postgresql"]
fn the_self_test_notices_a_timer_that_it_has_not_set() {
    let initdb = installed("initdb");
    let script = format!("'{}' \"$@\" && echo 'statement_timeout = 7' >>data/postgresql.conf", initdb.display());
    let mutant = installation(&[("initdb", &script)]);
    std::os::unix::fs::symlink(installed("postgres"), mutant.path().join("postgres")).unwrap();
    refuses(mutant.path(), &["PostgreSQL cannot be controlled", "`pg_sleep`"]);
}

#[test]
#[ignore = "needs postgresql"]
fn a_lost_update_replays_and_guards_its_fix() {
    let folder = folder();
    let falsified = ran(&mut command(&folder, "--save overtake.toml", &[READ, WRITE]));
    expect(&falsified, 1, &[SERIAL, "c[1] is {n: 1}, and would be {n: 2}"]);
    let trace = finding(&folder, ".trace");
    expect(&folder.run(&["replay", &trace]), 0, &["still violates", "c[1]: n 0 → 1"]);
    expect(&folder.run(&["replay", "--html", &trace]), 0, &[".html"]);
    expect(&folder.run(&["hunt", "sale", "--runs", "50"]), 1, &[SERIAL]);
    expect(&folder.run(&["replay", "--guard", &trace]), 1, &[]);
    folder.write("overtake.toml", &folder.read("overtake.toml").replace(WRITE, INCREMENT));
    expect(&folder.run(&["replay", "--guard", &trace]), 0, &[]);
    expect(&folder.run(&["check", "sale"]), 0, &["holds", "runs each statement atomically"]);
}

#[test]
#[ignore = "needs postgresql"]
fn a_deadlock_says_who_waits_for_whom() {
    let (first, second) = ("update c set n = n + 1 where id = $", "update c set n = n + 1 where id = 3 - $");
    let waits = ["Client 1 waits for a lock of client 2", "Client 2 waits for a lock of client 1", "40P01"];
    check("-v", &["select nextval('s')", "begin", first, second, "commit"], 1, &waits);
}

#[test]
#[ignore = "needs postgresql"]
fn a_failure_is_explained_by_the_rejected_statement_and_not_by_a_harmless_race() {
    let queries =
        [READ, "update c set n = 5 where id = 1", "select count(*) from c", "insert into c values (7 + $, 0)"];
    check("--without serial", &queries, 1, &["read `c` in step", "The server rejected client", "error 23505"]);
}

#[test]
#[ignore = "needs postgresql"]
fn a_commit_whose_reply_is_lost_is_repeated() {
    check("--connection-losses 1", &["begin", INCREMENT, "commit"], 1, &["is {n: 3}, and would be {n: 2}"]);
    check("--crashes 1 --pauses 1", &["begin", INCREMENT, "commit"], 0, &["holds"]);
}

#[test]
#[ignore = "needs postgresql"]
fn what_a_restore_loses_is_not_checkable_in_a_pass_or_in_a_counterexample() {
    let next = "select count(nextval('s'))";
    // The first fails in the search, and the second only leaves other rows.
    let lenient = "do 'begin perform lastval(); update c set n = 1; exception when others then null; end'";
    for query in ["select lastval()", lenient] {
        check("", &[next, query], 6, &["not checkable", "PostgreSQL does not repeat itself", "`lastval`"]);
    }
}

#[test]
#[ignore = "needs postgresql"]
fn a_client_that_passes_over_a_locked_row_may_do_nothing() {
    let free = "(select id from c where id = 1 for update skip locked)";
    let poll = format!("update c set n = n + 1 where id = {free}");
    check("--deny-warnings", &[&poll], 0, &["holds"]);
    let counted = format!("with p as ({poll} returning 1) select count(*) from p");
    check("--deny-warnings", &[&counted, "result did $"], 0, &["holds"]);
    // A client that claims the work has not done nothing.
    check("", &[&poll, "result ordered"], 1, &["both clients returned 'ordered'"]);
    // Nor has one that writes after that.
    let count = "update c set n = n + 1 where id = 2";
    check("", &[&poll, count], 1, &[SERIAL, "c[1] is {n: 1}, and would be {n: 2}"]);
    // Nothing is locked here, so the same data is suspect.
    let guarded = "update c set n = n + 1 where id = 1 and n = $";
    check("--deny-warnings", &[READ, guarded], 1, &["left-out"]);
}

#[test]
#[ignore = "needs postgresql"]
fn a_step_that_ends_at_a_lock_replays() {
    let folder = folder();
    let queries = ["begin", &format!("{READ} for update"), &format!("commit; {WRITE}")];
    expect(&ran(&mut command(&folder, "--save overtake.toml", &queries)), 1, &[SERIAL]);
    let trace = finding(&folder, ".trace");
    assert!(folder.read(&trace).contains("one step; up to where it takes or releases a lock"));
    expect(&folder.run(&["replay", &trace]), 0, &["still violates"]);
    expect(&folder.run(&["replay", "--real", &trace]), 3, &["cannot be forced"]);
}

fn runs_in(folder: &Path) -> bool {
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let lines = processes.filter_map(|process| std::fs::read(process.path().join("cmdline")).ok());
    lines.into_iter().any(|line| String::from_utf8_lossy(&line).contains(folder.to_str().unwrap()))
}

#[track_caller]
pub(super) fn wait_until(mut holds: impl FnMut() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(start.elapsed() < Duration::from_secs(120));
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
#[ignore = "needs postgresql"]
fn nothing_outlives_a_checker_that_is_killed() {
    // While `initdb` runs, and while a backend does.
    for file in ["data", ".s.PGSQL.5432"] {
        let (folder, parent) = (folder(), tempfile::tempdir_in("/tmp").unwrap());
        std::fs::set_permissions(parent.path(), PermissionsExt::from_mode(0o777)).unwrap();
        let mut run = command(&folder, "", &["do 'begin loop end loop; end'"]);
        let mut checker = run.env("TMPDIR", parent.path()).stdout(Stdio::null()).spawn().unwrap();
        let entries = || Vec::from_iter(std::fs::read_dir(parent.path()).unwrap().map(|entry| entry.unwrap().path()));
        wait_until(|| entries().iter().any(|cluster| cluster.join(file).exists()));
        assert!(runs_in(parent.path()));
        checker.kill().unwrap();
        checker.wait().unwrap();
        wait_until(|| entries().is_empty() && !runs_in(parent.path()));
    }
}
