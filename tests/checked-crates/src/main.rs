//! Checks published crates under faults. Each is driven by a short program that follows its README, and is held to
//! general properties only.
//!
//! `cargo run --manifest-path tests/checked-crates/Cargo.toml` checks them all; `check`, `replay` and the other
//! commands work as in `overtake`. `table` and `chart` print their parts of `REPORT.md`.

mod limits;
mod locks;
mod margins;
mod memcached;
mod mongodb;
#[cfg(test)]
mod ports;
mod queues;
#[cfg(test)]
mod real;
mod repaired;
mod sessions;
mod table;
mod zookeeper;

use overtake::{CommandLine, Scenario};

/// Where nothing else is said, answers come in time and processes never stand still.
fn scenario(name: impl Into<String>) -> Scenario {
    overtake::scenario(name).pauses(0)
}

fn scenarios() -> Vec<Scenario> {
    [
        locks::scenarios(),
        queues::scenarios(),
        zookeeper::scenarios(),
        zookeeper::textbook::scenarios(),
        mongodb::scenarios(),
        sessions::scenarios(),
        memcached::scenarios(),
        limits::scenarios(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn main() -> std::process::ExitCode {
    let measured = margins::locks().into_iter().map(|(scenario, _)| scenario);
    match std::env::args().nth(1).as_deref() {
        Some("table") => print!("{}", table::table(&scenarios()).unwrap_or_else(|mistake| panic!("{mistake}"))),
        Some("chart") => print!("{}", margins::chart()),
        Some("margin") => return CommandLine::new(measured.collect()).run(),
        Some("check" | "replay") => return CommandLine::new(scenarios().into_iter().chain(measured).collect()).run(),
        _ => return CommandLine::new(scenarios()).run(),
    }
    std::process::ExitCode::SUCCESS
}
