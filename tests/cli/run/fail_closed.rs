//! A client never runs uncontrolled, shares nothing through files, and obeys the limits of its check.

use std::fs::Permissions;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::Duration;

use super::{command, compile, expect, folder, run};
use crate::command_line_common::{Folder, Ran, in_folder, ran};

const SHARED_FILE: &str = "clients coordinate through a file";

/// Checks `unruly.rs`, and returns the folder too.
fn unruly(flags: &str, client: &str) -> (Ran, Folder) {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("run-unruly", include_str!("unruly.rs"), &[]));
    let folder = Folder::new();
    std::os::unix::fs::symlink(&*CLIENT, folder.path().join("client")).unwrap();
    (ran(&mut command(&folder, flags, client)), folder)
}

#[test]
fn no_client_runs_if_the_library_cannot_be_preloaded() {
    const NOBODY: u32 = 65534;
    // The descriptors of a process whose executable is unreadable are hidden from its children.
    let folder = Folder::new();
    let checker = folder.path().join("overtake");
    let mut install = Command::new("install");
    assert!(install.args(["-m", "111", env!("CARGO_BIN_EXE_overtake")]).arg(&checker).status().unwrap().success());
    std::fs::set_permissions(folder.path(), Permissions::from_mode(0o777)).unwrap();
    let mut command = in_folder(Command::new(&checker), &folder);
    if checker.metadata().unwrap().uid() == 0 {
        command.uid(NOBODY).gid(NOBODY);
    }
    let ran = ran(command.args(["run", "--redis", "--", "/bin/sh", "-c", ": > ran"]));
    assert!(!folder.path().join("ran").exists());
    expect(&ran, 6, &["library cannot be preloaded", "no client was run"]);
}

#[test]
fn a_lock_file_is_refused_and_removed() {
    let locks = ["exclusive", "directory", "symlink", "link", "test", "stale"].map(|how| format!("lock {how}"));
    for client in locks.iter().map(String::as_str).chain(["once exclusive", "once test", "flag"]) {
        let (ran, folder) = unruly("", client);
        expect(&ran, 6, &[SHARED_FILE, "/gate", "keep the lock or flag on a server"]);
        assert_eq!(folder.files(""), ["client"], "{client}");
    }
}

#[test]
fn logs_caches_and_unique_names_are_no_locks() {
    let (ran, folder) = unruly("", "harmless");
    expect(&ran, 0, &[]);
    assert!(folder.read("logs/log").starts_with("true\n") && folder.read("table") == "1");
    for name in ["random", "id"] {
        expect(&unruly("--clients 1", &format!("scratch {name}")).0, 0, &[]);
    }
}

#[test]
fn a_running_client_or_setup_has_a_limit_on_memory() {
    let texts = ["MiB of memory, and 32 MiB are left", "raise `--memory`"];
    expect(&unruly("--memory 64MiB", "allocate").0, 6, &texts);
    let (setup, _) = unruly("--memory 64MiB --setup './client allocate'", "harmless");
    assert!(setup.code != 0);
    expect(&setup, setup.code, &texts);
    expect(&unruly("--memory 16MiB", "print").0, 6, &["more than 8 MiB of output"]);
}

#[test]
fn the_deadline_stops_a_running_client() {
    expect(&run("--clients 1 --time 1s", "spin"), 3, &["search stopped: time"]);
}

#[test]
fn the_first_interrupt_stops_a_running_client() {
    let folder = folder();
    let mut checker = command(&folder, "--clients 1", "spin").stdout(Stdio::null()).spawn().unwrap();
    while !folder.path().join("spinning").exists() && checker.try_wait().unwrap().is_none() {
        std::thread::sleep(Duration::from_millis(10));
    }
    assert!(Command::new("sh").args(["-c", &format!("kill -INT {}", checker.id())]).status().unwrap().success());
    assert_eq!(checker.wait().unwrap().code(), Some(130));
}

#[test]
fn an_unknown_system_call_is_refused_by_name() {
    // Without arguments, neither call would have an effect.
    let source = r#"unsafe extern "C" { fn syscall(number: i64, ...) -> i64; }
        fn main() { unsafe { syscall(std::env::args().nth(1).unwrap().parse().unwrap(), 0, 0, 0) }; }"#;
    let (folder, path) = (Folder::new(), compile("run-system-call", source, &[]));
    for (number, name) in [("65", "the system call `semop`"), ("999", "the system call number 999")] {
        expect(&folder.run(&["run", "--redis", "--", path.to_str().unwrap(), number]), 6, &[name]);
    }
}
