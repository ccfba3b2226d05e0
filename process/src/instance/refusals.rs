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
