//! Commands that cannot be checked get an error that names the cause.

use std::net::{TcpListener, UdpSocket};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use super::{command, compile, expect, folder, run};
use crate::command_line_common::ran;

#[test]
fn a_command_that_does_not_start_or_connect() {
    let missing = folder().run(&["run", "--redis", "--", "no-such-program"]);
    expect(&missing, 6, &["command cannot be run", "no executable file \"no-such-program\" on PATH"]);
    expect(&run("", "typo"), 6, &["exit code 101 before it connected", "there is no program typo"]);
    expect(&folder().run(&["run", "--", "./client"]), 2, &["--redis"]);
}

#[test]
fn a_static_program_never_runs() {
    // It needs no static C library, which some distributions do not install.
    let source = "#![no_std] #![no_main] #[panic_handler] fn panic(_: &core::panic::PanicInfo) -> ! { loop {} } \
                  #[unsafe(no_mangle)] extern \"C\" fn _start() -> ! { loop {} }";
    let flags = ["-Cpanic=abort", "-Ctarget-feature=+crt-static", "-Clink-arg=-nostartfiles"];
    let (folder, path) = (folder(), compile("run-static-client", source, &flags));
    let path = path.to_str().unwrap();
    expect(&folder.run(&["run", "--redis", "--", path, "atomic"]), 6, &["is statically linked"]);
    expect(&ran(command(&folder, "", "exec").arg(path)), 6, &["is statically linked"]);
}

#[test]
fn a_go_program_never_runs() {
    // A Go program may link glibc dynamically, but its linker always writes an ELF note like this one.
    let source = r#"#[used] #[unsafe(link_section = ".note.go.buildid")]
        static NOTE: [u32; 5] = [4, 4, 4, u32::from_le_bytes(*b"Go\0\0"), 0];
        fn main() {}"#;
    let (folder, path) = (folder(), compile("run-go-client", source, &[]));
    let path = path.to_str().unwrap();
    expect(&folder.run(&["run", "--redis", "--", path]), 6, &["is a Go program"]);
    expect(&ran(command(&folder, "", "exec").arg(path)), 6, &["is a Go program"]);
}

#[test]
fn nothing_reaches_a_real_socket() {
    let (stream, datagrams) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let (tcp, udp) = (stream.local_addr().unwrap(), datagrams.local_addr().unwrap());
    let port = format!("port {} of localhost", tcp.port());
    expect(&run("", &format!("connect {tcp}")), 6, &["connection outside the simulation", &port]);
    expect(&run("", &format!("parent connect {tcp}")), 6, &[&port]);
    expect(&run("", &format!("datagram {udp}")), 6, &[&format!("{udp} (UDP)")]);
    stream.set_nonblocking(true).unwrap();
    datagrams.set_nonblocking(true).unwrap();
    assert!(stream.accept().is_err() && datagrams.recv(&mut [0]).is_err());
}

#[test]
fn state_in_a_file_is_not_checkable() {
    expect(&run("--without serial", "file"), 6, &["clients coordinate through a file", "/runs"]);
    let late = run("--without serial", "file-later");
    expect(&late, 6, &["process is not deterministic", "the first run", "the second run"]);
}

#[test]
fn a_misspelt_directive_is_not_ignored() {
    expect(&run("", "print 'overtake: marc holds'"), 6, &["unknown directive", "marc holds"]);
    expect(&run("", "print 'overtake: mark ready'"), 0, &[]);
}

#[test]
fn parked_processes_count_towards_the_memory_limit() {
    expect(&run("--clients 1 --memory 2MiB", "large"), 6, &["raise `--memory`"]);
}

#[test]
#[ignore = "a client may compute for 20 CPU seconds"]
fn a_client_that_spins_is_stopped() {
    expect(&run("--clients 1", "spin"), 6, &["client never yields", "20 CPU seconds"]);
}

#[test]
fn no_client_outlives_a_checker_that_is_killed() {
    let folder = folder();
    let mut checker = command(&folder, "--clients 1", "spin").stdout(Stdio::null()).spawn().unwrap();
    let eventually = |test: &dyn Fn() -> bool| {
        (0..6000).any(|_| {
            std::thread::sleep(Duration::from_millis(10));
            test()
        })
    };
    let has_spun = eventually(&|| std::fs::read(folder.path().join("spinning")).is_ok_and(|id| !id.is_empty()));
    checker.kill().unwrap();
    checker.wait().unwrap();
    assert!(has_spun);
    // A zombie has no executable.
    let executable = Path::new("/proc").join(folder.read("spinning")).join("exe");
    assert!(eventually(&|| !executable.exists()));
}
