//! Clients that are processes: `run` and `overtake.toml`.
#![cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod action;
mod cause;
#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod client;
mod clock;
mod config;
mod digest;
mod effects;
mod ends_with;
mod errors;
mod fail_closed;
mod files;
mod go;
mod kernel;
mod new_server;
mod notices;
mod passes;
mod plan_log;
mod postgres;
mod postgres_ids;
mod postgres_limits;
mod real;
mod real_order;
mod real_postgres;
mod scouts;
mod serial;
mod sessions;
mod static_id;
mod stores;
#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod unruly;
mod verdicts;
mod wording;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use crate::command_line_common::{Folder, Ran, overtake, ran};

const SERIAL: &str = "the final data is that of a serial order";

fn compile(name: &str, source: &str, flags: &[&str]) -> PathBuf {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let (built, path) = (folder.path().join(name), Path::new(env!("CARGO_TARGET_TMPDIR")).join(name));
    std::fs::write(folder.path().join("client.rs"), source).unwrap();
    let mut rustc = Command::new("rustc");
    rustc.arg("--edition=2024").arg(folder.path().join("client.rs")).args(flags).arg("-o").arg(&built);
    assert!(rustc.status().unwrap().success());
    // Under nextest, each test is a process that builds its own.
    std::fs::rename(built, &path).unwrap();
    path
}

/// A folder in which `./client` is the test program.
fn folder() -> Folder {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("run-client", include_str!("client.rs"), &[]));
    let folder = Folder::new();
    std::os::unix::fs::symlink(&*CLIENT, folder.path().join("client")).unwrap();
    folder
}

fn command(folder: &Folder, flags: &str, client: &str) -> Command {
    let mut command = overtake(folder);
    command.args(["run", "--redis"]).args(shlex::split(flags).unwrap());
    command.args(["--", "./client"]).args(shlex::split(client).unwrap());
    command
}

fn run(flags: &str, client: &str) -> Ran {
    ran(&mut command(&folder(), flags, client))
}

/// That the exit code is this, and that the output has each text, wherever its lines break.
#[track_caller]
fn expect(ran: &Ran, code: i32, texts: &[&str]) {
    let all = format!("{} {}", ran.out, ran.err).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(ran.code == code && texts.iter().all(|text| all.contains(text)), "{}\n{}\n{}", ran.code, ran.out, ran.err);
}
