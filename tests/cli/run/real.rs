//! `replay --real`.

use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::{command, expect, folder};
use crate::command_line_common::{Folder, overtake, ran};

/// Saves the counterexample of a run, and returns the command that confirms it.
fn falsify(folder: &Folder, flags: &str, client: &str) -> Command {
    expect(&ran(&mut command(folder, &format!("--save overtake.toml {flags}"), client)), 1, &[]);
    let trace = folder.files("findings").into_iter().find(|name| name.ends_with(".trace")).unwrap();
    std::fs::rename(folder.path().join("findings").join(trace), folder.path().join("bug.trace")).unwrap();
    let mut replay = overtake(folder);
    replay.args(["replay", "bug.trace", "--real"]);
    replay
}

fn falsified(flags: &str, client: &str) -> (Folder, Command) {
    let folder = folder();
    let replay = falsify(&folder, flags, client);
    (folder, replay)
}

/// Puts a script in the place of `redis-server`. It has the old PATH, and the folder in FOLDER.
fn replace_server(folder: &Folder, replay: &mut Command, script: &str) {
    folder.write("redis-server", &format!("#!/bin/sh\nPATH=${{PATH#*:}}\n{script}\n"));
    std::fs::set_permissions(folder.path().join("redis-server"), PermissionsExt::from_mode(0o755)).unwrap();
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    replay.env("PATH", path).env("FOLDER", folder.path());
}

/// That a counterexample with such a step is confirmed.
#[track_caller]
fn confirms(flags: &str, client: &str, step: &str) {
    let (folder, mut replay) = falsified(flags, client);
    assert!(folder.read("bug.trace").contains(step), "{}", folder.read("bug.trace"));
    expect(&ran(&mut replay), 0, &["still violates", "confirmed on Redis"]);
}

fn eventually(test: impl Fn() -> bool) -> bool {
    (0..6000).any(|_| {
        std::thread::sleep(Duration::from_millis(10));
        test()
    })
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn races_are_confirmed() {
    confirms("", "racy", "SET count 1");
    confirms("--clients 1 --check './client expect 2'", "threads", "SET count 1");
    confirms("--setup './client set 5' --check './client expect 7'", "racy", "SET count 6");
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn time_and_faults_are_forced() {
    confirms("", "lock 4", "reaches the end of its TTL");
    confirms("--key-expiries 1", "lock 1", "lock expires");
    confirms("--pauses 1 --without holds", "lock 2", "resumes after");
    confirms("--without serial", "timestamp 6", "does not start yet");
    confirms("--without serial --clock-skew 10s", "timestamp 4", "its wall clock is");
    confirms("--clients 1 --connection-losses 1", "atomic", "no answer to");
    confirms("--clients 1 --crashes 1 --restarts 1 --without serial", "constant", "process dies");
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn a_server_that_answers_differently_does_not_confirm() {
    let (folder, mut replay) = falsified("", "racy");
    replace_server(&folder, &mut replay, r#"exec redis-server "$@" --maxmemory 1"#);
    expect(&ran(&mut replay), 10, &["not confirmed", "answer to SET", "in the trace: OK", "real: the error OOM"]);
    let report = &ran(replay.arg("--json")).json()["traces"][0];
    assert_eq!(report["outcome"], "violates");
    assert_eq!(report["real"]["outcome"], "differs");
    assert_eq!(report["real"]["difference"]["trace"], "OK");
    assert!(report["real"]["step"].is_u64());
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn a_server_that_keeps_other_data_does_not_confirm() {
    let (folder, mut replay) = falsified("", "racy");
    folder.write("old.aof", "*3\r\n$3\r\nSET\r\n$5\r\nstray\r\n$1\r\n1\r\n");
    let script = r#"cp "$FOLDER/old.aof" appendonly.aof; exec redis-server "$@" --appendonly yes"#;
    replace_server(&folder, &mut replay, script);
    expect(&ran(&mut replay), 10, &["at the end, the key stray", "in the trace: absent"]);
}

#[test]
#[ignore = "needs redis-server; cargo test --test cli real -- --ignored"]
fn a_check_that_passes_on_the_real_server_does_not_confirm() {
    let folder = folder();
    // The server starts after the simulation, so this check fails only there.
    folder.write("check", "[ -e started ] && exec ./client expect 1\nexec ./client expect 2\n");
    let mut replay = falsify(&folder, "--check 'sh check'", "racy");
    replace_server(&folder, &mut replay, r#": >"$FOLDER/started"; exec redis-server "$@""#);
    expect(&ran(&mut replay), 10, &["the end of the check differs", "real: it exits with code 0"]);
}

#[test]
fn a_trace_that_depends_on_the_wall_clock_replays() {
    let (folder, _) = falsified("--without serial", "timestamp 6");
    expect(&folder.run(&["replay", "bug.trace"]), 0, &["still violates"]);
}

#[test]
fn a_step_inside_a_server_cannot_be_forced() {
    let (folder, mut replay) = falsified("--zookeeper --elections 1", "racy");
    let restart = "server: restarts; every connection breaks, every session gets a fresh time-out";
    folder.write("bug.trace", &folder.read("bug.trace").replace("steps:\n", &format!("steps:\n  {restart}\n")));
    expect(&ran(&mut replay), 3, &["step 1 (server: restarts", "cannot be forced: elections"]);
}

#[test]
fn a_server_that_is_missing_or_fails_is_named() {
    let (folder, mut replay) = falsified("", "racy");
    replay.env("PATH", folder.path()).env("TMPDIR", folder.path());
    expect(&ran(&mut replay), 6, &["real server not found", "no `redis-server` on PATH"]);
    assert!(!folder.files(".").iter().any(|name| name.starts_with("overtake-")));
    replace_server(&folder, &mut replay, "echo out of order; exit 1");
    expect(&ran(&mut replay), 6, &["real server failed", "`redis-server` has exited", "out of order"]);
}

#[test]
fn only_commands_can_be_confirmed() {
    let folder = Folder::new();
    expect(&folder.run(&["check", "a write without a token"]), 1, &[]);
    let trace = format!("findings/{}", folder.files("findings")[0]);
    expect(&folder.run(&["replay", "--real", &trace]), 5, &["whose clients are not commands"]);
}

#[test]
fn another_server_on_the_port_is_not_used_and_nothing_outlives_a_checker_that_is_killed() {
    let (folder, mut replay) = falsified("", "racy");
    replace_server(&folder, &mut replay, r#"sleep 600 & echo "$! $2 $PWD" >"$FOLDER/started"; wait"#);
    let mut checker = replay.stdout(Stdio::null()).spawn().unwrap();
    let started = || std::fs::read_to_string(folder.path().join("started")).unwrap_or_default();
    eventually(|| started().ends_with('\n'));
    let started = started();
    let words: Vec<_> = started.trim_end().splitn(3, ' ').collect();
    let listener = words.get(1).map(|port| TcpListener::bind(format!("127.0.0.1:{port}")));
    std::thread::sleep(Duration::from_millis(500));
    checker.kill().unwrap();
    checker.wait().unwrap();

    let listener = listener.unwrap().unwrap();
    listener.set_nonblocking(true).unwrap();
    assert!(listener.accept().is_err());
    // A zombie has no executable.
    assert!(eventually(|| !Path::new("/proc").join(words[0]).join("exe").exists() && !Path::new(words[2]).exists()));
}
