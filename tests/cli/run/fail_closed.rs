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
    unruly_in(Folder::new(), flags, client)
}

fn unruly_in(folder: Folder, flags: &str, client: &str) -> (Ran, Folder) {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("run-unruly", include_str!("unruly.rs"), &[]));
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
    let locks = ["exclusive", "directory", "symlink", "link", "test", "stale", "aged"].map(|how| format!("lock {how}"));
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
fn a_path_is_no_lock_without_a_rival_or_if_nothing_depends_on_it() {
    expect(&unruly("", "shared-scratch").0, 0, &[]);
    expect(&unruly("--clients 1", "lock exclusive").0, 0, &[]);
}

#[test]
fn a_file_of_the_user_survives_however_a_client_moves_it() {
    for how in ["rename", "link", "copy", "truncate", "replace"] {
        let folder = Folder::new();
        folder.write("job", "precious");
        let (ran, folder) = unruly_in(folder, "", &format!("move {how}"));
        expect(&ran, 6, &[SHARED_FILE]);
        assert_eq!(folder.read("done"), "precious", "{how}");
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
fn only_a_system_call_that_shares_state_is_refused() {
    let source = r#"unsafe extern "C" { fn syscall(number: i64, ...) -> i64; }
        fn call(number: i64, words: [i64; 3]) -> i64 {
            let result = unsafe { syscall(number, words[0], words[1], words[2]) };
            if result < 0 { -i64::from(std::io::Error::last_os_error().raw_os_error().unwrap()) } else { result }
        }
        fn main() {
            let (shmget, shmctl, adjtimex, settimeofday, keyctl) = (29, 31, 159, 164, 250);
            if std::env::args().len() > 1 {
                // Without `IPC_CREAT`, it would have no effect.
                call(shmget, [0x4F57, 0, 0]);
            }
            let mut timex = [0i64; 26];
            assert_eq!(call(adjtimex, [timex.as_mut_ptr() as i64, 0, 0]), 0);
            assert_eq!(timex[9] as u64, std::time::UNIX_EPOCH.elapsed().unwrap().as_secs());
            assert_eq!([settimeofday, keyctl, 999].map(|number| call(number, [0; 3])), [-1, -38, -38]);
            assert_eq!(call(shmctl, [call(shmget, [0, 4096, 0o600]), 0, 0]), 0);
            let mut server = std::net::TcpStream::connect("127.0.0.1:6379").unwrap();
            std::io::Write::write_all(&mut server, b"INCR count\r\n").unwrap();
        }"#;
    let (folder, path) = (Folder::new(), compile("run-system-call", source, &[]));
    let command = ["run", "--redis", "--", path.to_str().unwrap(), "shared"];
    expect(&folder.run(&command[..4]), 0, &[]);
    expect(&folder.run(&command), 6, &["the system call `shmget` on an object that clients can share"]);
}
