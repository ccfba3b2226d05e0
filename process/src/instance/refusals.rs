//! Why a command cannot be checked.

use std::fmt::Display;

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

pub fn unreachable(what: &str) -> Refusal {
    Refusal::new(
        Cause::Unsupported,
        "connection outside the simulation",
        format!("the client tried to reach {what}, which is not a simulated server; nothing was sent"),
        "add the server, as in `--redis`, and connect to its usual port on localhost or to the address in `REDIS_URL`, \
         `MONGODB_URI`, `ZOOKEEPER` or `MEMCACHED`",
    )
}

pub fn unsupported(what: &str) -> Refusal {
    Refusal::unsupported(format!("{what} is not supported in a command"), "check a program that does without it")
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
    let help = "sleep or wait for a reply in each loop; threads switch only when one blocks";
    Refusal::new(Cause::Unsupported, "client never yields", evidence, help)
}

pub fn out_of_memory(bytes: usize, limit: usize) -> Refusal {
    let evidence = format!("a client occupies {} MiB of memory, and {} MiB are left for it", bytes >> 20, limit >> 20);
    Refusal::limit(evidence, "raise `--memory`")
}

pub fn too_much_output(limit: usize) -> Refusal {
    let evidence = format!("the client has printed more than {} MiB of output without waiting", limit >> 20);
    Refusal::limit(evidence, "print less, or write the log to a file")
}

pub fn not_preloaded(how: &str, errors: &[u8]) -> Refusal {
    let mut evidence = format!("the library that controls a client {how}, so no client was run");
    String::from_utf8_lossy(errors).lines().for_each(|line| evidence.extend(["\n> ", line]));
    let help = "make the checker's executable readable and not setuid, mount `/proc`, and allow 1024 open files";
    Refusal::new(Cause::Platform, "library cannot be preloaded", evidence, help)
}

pub fn fork_hangs() -> Refusal {
    let evidence = "a client's process hung before its start, on a lock that another thread held during the fork";
    cannot_run(evidence.into(), "run this test alone, or with `--test-threads=1`")
}

pub fn not_deterministic(transcripts: String) -> Refusal {
    let help = "keep state only on the servers: a file that one run changes must not affect another";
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
