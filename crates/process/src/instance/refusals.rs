//! Why a command cannot be checked.

use std::fmt::Display;

use overtake_host::registry::{self, Entry};
use overtake_platform::Refusal;
use overtake_platform::advice::{Setting, Source};
use overtake_platform::layout;
use overtake_platform::refusal::Cause;

use crate::wire::{MIN_DESCRIPTORS, Obstacle};

/// The refusal for what the library has reported.
pub fn obstacle(obstacle: Obstacle, subject: &str, port: u16, source: Source) -> Refusal {
    let unsupported = |what: &str, help| Refusal::unsupported(format!("{what} is not supported in a process"), help);
    let for_locks = "keep the lock on a server, as with `SET key token NX`, or give each process a file of its own";
    match obstacle {
        Obstacle::Port => closed_port(subject, port, source),
        Obstacle::RemoteAddress => {
            unreachable(subject, "address a simulated server as `localhost`, and replace any other service with a stub")
        }
        Obstacle::Datagram => {
            unreachable(subject, "datagrams are not simulated; turn off what sends them, such as metrics or syslog")
        }
        Obstacle::NameServer => unreachable(
            &format!("the name server {subject}"),
            "DNS is not simulated; write `localhost` for the host, and `mongodb://` for `mongodb+srv://`",
        ),
        Obstacle::UnixSocket => unreachable(
            &format!("the Unix socket {subject}"),
            "reach a simulated server over TCP on `localhost`, and replace any other service with a stub",
        ),
        Obstacle::MovedSocket => {
            unsupported(&format!("another name for the Unix socket {subject}"), "bind the socket to its final path")
        }
        Obstacle::NamedPipe => unsupported(
            &format!("waiting for the other end of the named pipe {subject}"),
            "use an unnamed pipe or a Unix socket",
        ),
        Obstacle::OldKernel => {
            unsupported("a kernel without syscall user dispatch", "run the check on Linux 5.11 or later")
        }
        Obstacle::OtherUser => {
            unsupported("a program that runs as another user", "run the whole command as one user, without `su`")
        }
        Obstacle::TimerDescriptor => unsupported(
            "a timer from `timerfd_create`",
            "wait with a sleep, or with the timeout of `poll`, `select` or `epoll_wait`",
        ),
        Obstacle::HeldFileLock => unsupported("a file lock that is held while the client waits", for_locks),
        Obstacle::ContendedFileLock => unsupported("a file lock that another process holds", for_locks),
        Obstacle::SharedObject => unsupported(
            &format!("the system call `{subject}` on an object that clients can share"),
            "keep shared state on a server, or create the object with `IPC_PRIVATE`",
        ),
        Obstacle::Stop => {
            let help = format!("let the search pause clients, with {}", source.set(Setting::Fault("pauses"), 1));
            Refusal::unsupported("a signal that stops a process is not supported", help)
        }
        Obstacle::ReservedDescriptor => unsupported(
            &format!("replacing descriptor {subject}, which the checker uses,"),
            "choose a number below 766",
        ),
        Obstacle::NoDescriptor => Refusal::limit(
            "a client's limit on open files leaves no descriptor for the checker",
            format!("close connections, or raise the limit (`ulimit -Hn`); it must be at least {MIN_DESCRIPTORS}"),
        ),
        Obstacle::ChangesFile => Refusal::changes_file(subject),
        Obstacle::StartsProcess => Refusal::starts_process(),
    }
}

fn unreachable(what: &str, help: &str) -> Refusal {
    let evidence = format!("the client tried to reach {what}, which is not a simulated server; nothing was sent");
    Refusal::new(Cause::Unsupported, "connection outside the simulation", evidence, help)
}

/// The kind of server that a scenario could have on this port, and how many of them that takes.
pub fn server_at(port: u16) -> Option<(&'static Entry, usize)> {
    registry::entries().find_map(|entry| {
        let most = if entry.endpoint().instances.is_some() { entry.endpoint().advertised.len() } else { 1 };
        let index = (0..=u8::MAX).take(most).position(|it| entry.endpoint().ports(it).any(|known| known == port));
        Some((entry, index? + 1))
    })
}

/// The kind of server whose further members usually have this port, in a cluster on one machine.
fn cluster_at(port: u16) -> Option<&'static Entry> {
    const MAX_MEMBERS: u16 = 7;
    registry::entries().find(|entry| port.checked_sub(entry.endpoint().default_port).is_some_and(|it| it < MAX_MEMBERS))
}

/// How a scenario gets so many servers of a kind.
fn adding(entry: &Entry, count: usize, source: Source) -> String {
    match (source.is_rust(), count) {
        (true, 1) => entry.kind.builder.trim_end_matches(',').into(),
        (true, _) => format!("{count} servers in the scenario"),
        (false, 1) => source.name(Setting::Server(entry.kind.name)),
        (false, _) => source.set(Setting::ServerCount(entry.kind.name), count),
    }
}

pub fn closed_port(host: &str, port: u16, source: Source) -> Refusal {
    if let Some(refusal) = overtake_host::Network::refusal_of_port(port) {
        return refusal;
    }
    let help = match (server_at(port), cluster_at(port)) {
        (Some((entry, 1)), _) => format!("add {} with {}", entry.kind.title, adding(entry, 1, source)),
        (Some((entry, count)), _) => format!(
            "add {} with {}; if this is a port for TLS, connect to port {} without it",
            entry.kind.title,
            adding(entry, count, source),
            entry.endpoint().default_port
        ),
        (None, Some(entry)) => format!(
            "the simulated {} is one server, on port {}; leave the other members out of the address",
            entry.kind.title,
            entry.endpoint().default_port
        ),
        (None, None) => {
            "a simulated server has its usual port; replace any other service with a stub, which the client \
             may serve itself on `localhost`"
                .into()
        }
    };
    unreachable(&format!("port {port} of {host}"), &help)
}

/// Two servers would silently become one.
pub fn two_hosts([first, second]: [&str; 2], port: u16, entry: &Entry, source: Source) -> Refusal {
    let (title, usual) = (entry.kind.title, entry.endpoint().default_port);
    Refusal::unsupported(
        format!("the client uses port {port} of both {first} and {second}, which would be the same {title}"),
        format!(
            "use one name for one server; for two, use the ports {usual} and {} and {}",
            usual + 1,
            adding(entry, 2, source)
        ),
    )
}

pub fn too_few_descriptors(limit: u64) -> Refusal {
    let evidence = format!("a client needs a limit of {MIN_DESCRIPTORS} open files, and the hard limit is {limit}");
    Refusal::limit(evidence, "raise it (`ulimit -Hn`)")
}

pub fn system(action: &str, error: &dyn Display) -> Refusal {
    let help = "raise the limits on open files and processes (`ulimit -n`, `ulimit -u`)";
    Refusal::limit(format!("the checker could not {action}: {error}"), help)
}

pub fn cannot_run(evidence: String, help: &str) -> Refusal {
    Refusal::new(Cause::Unsupported, "command cannot be run", evidence, help)
}

pub fn never_connected(result: &Result<(), String>, log: &[String]) -> Refusal {
    const MAX_LINES: usize = 20;
    let how = result.clone().err().unwrap_or_else(|| "exit code 0".into());
    let mut evidence = format!("the client ended with {how} before it connected to a server");
    log[log.len().saturating_sub(MAX_LINES)..].iter().for_each(|line| evidence.extend(["\n> ", line]));
    cannot_run(evidence, "make sure that the command works on its own, with real servers")
}

pub fn never_yields(evidence: String) -> Refusal {
    let help = "sleep or wait for a reply in each loop; threads switch only when one blocks, so leave out a library's \
                call that spins on a variable";
    Refusal::new(Cause::Unsupported, "client never yields", evidence, help)
}

pub fn out_of_memory(bytes: usize, limit: usize) -> Refusal {
    let evidence = format!("a client occupies {} MiB of memory, and {} MiB are left for it", bytes >> 20, limit >> 20);
    Refusal::limit(evidence, "raise `--memory`, which is `Limits::memory` in a test")
}

pub fn too_much_output(limit: usize) -> Refusal {
    let evidence = format!("the client has printed more than {} MiB of output without waiting", limit >> 20);
    Refusal::limit(evidence, "print less, or write the log to a file")
}

pub fn not_preloaded(how: &str, errors: &[u8]) -> Refusal {
    let mut evidence = format!("the library that controls a client {how}, so no client was run");
    String::from_utf8_lossy(errors).lines().for_each(|line| evidence.extend(["\n> ", line]));
    let help = "make the checker's executable readable and not setuid, and mount `/proc`";
    Refusal::new(Cause::Platform, "library cannot be preloaded", evidence, help)
}

pub fn fork_hangs() -> Refusal {
    let evidence = "a client's process hung before its start, on a lock that another thread held during the fork";
    cannot_run(evidence.into(), "run this test alone, or with `--test-threads=1`")
}

pub fn not_deterministic(transcripts: String) -> Refusal {
    let help = layout::help_for_differing_runs();
    Refusal::new(Cause::Unsupported, "process is not deterministic", transcripts, help)
}

/// `how` completes a sentence about the path.
pub fn shared_file(path: &[u8], how: &str) -> Refusal {
    Refusal::new(
        Cause::Unsupported,
        "clients coordinate through a file",
        format!("the file system is not simulated, and {} {how}", String::from_utf8_lossy(path)),
        "keep the lock or flag on a server, as with `SET key token NX`; give a temporary file a unique name",
    )
}
