//! What the preloaded library does in place of the kernel: sockets, processes, signals and waiting.

#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod client;
mod hooks;
#[expect(dead_code, reason = "it is a program of its own, and a module only so that it is linted")]
mod probes;

use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;

use super::{SERIAL, command, compile, expect};
use crate::command_line_common::{Folder, Ran, in_folder, ran};

const OUTSIDE: &str = "connection outside the simulation";

static PROBES: LazyLock<PathBuf> = LazyLock::new(|| compile("run-kernel-probes", include_str!("probes.rs"), &[]));

fn folder() -> Folder {
    static CLIENT: LazyLock<PathBuf> = LazyLock::new(|| compile("run-kernel-client", include_str!("client.rs"), &[]));
    let folder = Folder::new();
    std::os::unix::fs::symlink(&*CLIENT, folder.path().join("client")).unwrap();
    folder
}

fn run(flags: &str, client: &str) -> Ran {
    ran(&mut command(&folder(), flags, client))
}

/// Checks one client from a shell that runs this command first.
fn run_after(setting: &str) -> Ran {
    let (folder, script) =
        (folder(), format!("{setting} && exec \"$0\" run --redis --clients 1 -- ./client tcp atomic"));
    ran(in_folder(Command::new("sh"), &folder).args(["-c", &script, env!("CARGO_BIN_EXE_overtake")]))
}

#[test]
fn the_library_answers_as_the_kernel_does() {
    let (folder, probes) = (Folder::new(), &*PROBES);
    let kernel = ran(&mut in_folder(Command::new(probes), &folder));
    assert!(kernel.code == 0 && kernel.out.contains("posix_spawn of a missing file: (Some(NotFound)"), "{kernel:?}");
    expect(&folder.run(&["run", "--redis", "--clients", "1", "--", probes.to_str().unwrap(), &kernel.out]), 0, &[]);
}

#[test]
fn each_client_has_its_own_ports_and_socket_files() {
    for transport in ["tcp", "unix", "child"] {
        let folder = folder();
        expect(&ran(&mut command(&folder, "", &format!("{transport} atomic"))), 0, &[]);
        // A process with open sockets can be copied, unless it has children.
        assert_eq!(folder.files(""), if transport == "child" { &["client"][..] } else { &["client", "copied"] });
        let racy = run("", &format!("{transport} racy"));
        expect(&racy, 1, &[SERIAL]);
        assert!(!racy.out.contains("panicked"), "{}", racy.out);
    }
}

#[test]
fn a_busy_wait_with_harmless_calls_takes_time() {
    expect(&run("--clients 1", "spin"), 0, &[]);
    expect(&run("--clients 1", "ids"), 0, &[]);
}

#[test]
fn time_passes_for_the_exit_of_a_jvm() {
    expect(&run("--clients 1", "jvm-exit"), 0, &["everybody ends"]);
}

#[test]
fn a_host_name_leads_to_the_simulated_servers() {
    let merged = "cache.localhost:6379 and localhost:6379 are the same server";
    expect(&run("", "call cache.localhost:6379 CACHE.localhost.:6379 localhost:6379"), 0, &[merged]);
    let failed = run("--check './client call-and-fail'", "call cache.localhost:6379 localhost:6379");
    expect(&failed, 1, &[merged, "this run does not depend on that"]);
    let one = run("", "call cache.localhost:6379");
    assert!(one.code == 0 && !one.out.contains("same server"), "{one:?}");
    expect(&run("", "call api.localhost:8080"), 6, &[OUTSIDE, "port 8080 of api.localhost", "with a stub"]);
    let both = "port 6379 of both one.localhost and two.localhost";
    expect(&run("", "call one.localhost:6379 two.localhost:6379"), 6, &[both, "`--redis 2`"]);
}

#[test]
fn the_help_for_a_port_names_its_server() {
    expect(&run("", "call localhost:2181"), 6, &[OUTSIDE, "add ZooKeeper with `--zookeeper`"]);
    expect(&run("--mongodb", "call localhost:27018"), 6, &["MongoDB is one server, on port 27017"]);
    expect(&run("", "call localhost:6381"), 6, &["add Redis with `--redis 3`"]);
}

#[test]
fn what_cannot_be_controlled_is_refused_by_name() {
    let folder = folder();
    let listener = UnixListener::bind(folder.path().join("foreign")).unwrap();
    let run = |client| ran(&mut command(&folder, "", client));
    expect(&run("connect foreign"), 6, &[OUTSIDE, "the Unix socket foreign", "over TCP"]);
    listener.set_nonblocking(true).unwrap();
    assert!(listener.accept().is_err());
    let name = format!("overtake-test-{}", std::process::id());
    let _listener = UnixListener::bind_addr(&SocketAddr::from_abstract_name(&name).unwrap()).unwrap();
    expect(&ran(&mut command(&folder, "", &format!("connect-abstract {name}"))), 6, &[OUTSIDE, &name]);
    expect(&run("move"), 6, &["another name for the Unix socket socket", "its final path"]);
    assert!(in_folder(Command::new("mkfifo"), &folder).arg("pipe").status().unwrap().success());
    expect(&run("read pipe"), 6, &["the named pipe pipe", "an unnamed pipe"]);
    let shell = |script| folder.run(&["run", "--redis", "--", "bash", "-c", script]);
    expect(&shell("exec 3<>pipe 4<pipe; exec 3>&-; exec 5<pipe"), 6, &["the named pipe pipe"]);
    expect(&shell("kill -STOP $$"), 6, &["a signal that stops a process", "`--pauses 1`"]);
    expect(&shell("exec 766>&1"), 6, &["descriptor 766", "below 766"]);
}

#[test]
fn a_loader_of_typescript_is_told_what_works() {
    let source = r#"#[used] #[unsafe(link_section = ".note.go.buildid")]
        static NOTE: [u32; 5] = [4, 4, 4, u32::from_le_bytes(*b"Go\0\0"), 0];
        fn main() {}"#;
    let esbuild = compile("esbuild", source, &[]);
    let ran = Folder::new().run(&["run", "--redis", "--", esbuild.to_str().unwrap()]);
    expect(&ran, 6, &["compile first (`npx tsc`)", "let Node strip the types"]);
}

#[test]
fn random_addresses_are_named_as_the_cause() {
    let arguments = ["run", "--redis", "--without", "serial", "--", "./client", "address"];
    let (folder, mut confined) = (folder(), Command::new(&*PROBES));
    confined.args(["without-personality", env!("CARGO_BIN_EXE_overtake")]).args(arguments);
    let ran = ran(&mut in_folder(confined, &folder));
    expect(&ran, 6, &["is not deterministic", "`personality(ADDR_NO_RANDOMIZE)`", "seccomp=unconfined"]);
}

#[test]
fn a_low_limit_on_open_files_is_raised_or_named() {
    expect(&run_after("ulimit -Sn 256"), 0, &[]);
    expect(&run_after("ulimit -n 768"), 6, &["1024 open files, and the hard limit is 768", "ulimit -Hn"]);
}
