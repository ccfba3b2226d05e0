//! Where the scenarios of a command line come from, which decides the terms of its messages.

use std::cell::Cell;

use overtake_checker::Scenario;
pub(super) use overtake_checker::Source;

/// The subject of every scenario from `run` or `overtake.toml`.
pub(super) const COMMANDS: &str = "commands";

/// Whether the scenario comes from `run` or `overtake.toml`.
pub(super) fn has_commands(scenario: &Scenario) -> bool {
    scenario.subject_name() == COMMANDS
}

thread_local! {
    /// The source of the scenarios of the command line that this thread runs.
    pub(super) static SOURCE: Cell<Source> = const { Cell::new(Source::Rust) };
}
