//! Rewrites the checker's advice, which names Rust methods, for scenarios that were defined without Rust.

use std::cell::Cell;

use overtake_checker::Scenario;
use overtake_checker::scenario::time_flags::TimeFlag;
use overtake_sim::world::Fault;

/// The subject of every scenario from `run` or `overtake.toml`.
pub(super) const COMMANDS: &str = "commands";

/// Whether the scenario comes from `run` or `overtake.toml`.
pub(super) fn has_commands(scenario: &Scenario) -> bool {
    scenario.subject_name() == COMMANDS
}

/// Where the user has defined the scenarios.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    Rust,
    /// The flags of `run`.
    Flags,
    /// The keys of `overtake.toml`.
    File,
}

thread_local! {
    /// The source of the scenarios of the command line that this thread runs.
    pub(super) static SOURCE: Cell<Source> = const { Cell::new(Source::Rust) };
}

/// Advice that no command line needs, because it has a flag for the same limit.
const LIMITS: [&str; 2] = [" (`Limits::memory`)", " (`Limits::time`)"];

/// Phrases whose equivalent is not simply the setting with the method's name.
const PHRASES: [(&str, &str); 15] = [
    (" (`.ignoring`)", ""),
    (" (`.final_check`)", ""),
    (" or `.final_check(…)` instead of `.serializable()`", " instead"),
    (", or state a reachable goal with `Property::sometimes`", ""),
    ("expected proved, but", "expected to hold, but"),
    ("`.strict()`", "`--strict`"),
    ("`Duration::ZERO`", "0"),
    ("`.spared()`", "`spared = true`"),
    ("`.depth(", "`.client_depth("),
    ("the store that the clients use, as in `.hash_table(…)`", "`.redis()` or `.memcached()`"),
    ("`.hash_table(…)`", "`.memcached()`"),
    ("there is no hash table", "there is no memcached"),
    (", no document store and", ", no MongoDB and"),
    ("`--ignore PATTERN`", "`.ignore(PATTERN)`"),
    ("`--check CMD`", "`.check(CMD)`"),
];

/// The settings other than faults and bounds on time that a method's name stands for.
const SETTINGS: [&str; 10] = [
    "pauses",
    "connection-losses",
    "failovers",
    "may-fail",
    "hit-while",
    "zxids",
    "redis",
    "memcached",
    "ignore",
    "check",
];

/// Rewrites a message for the scenarios of the current command line.
pub(super) fn adapt(message: &str) -> String {
    SOURCE.get().adapt(message)
}

impl Source {
    fn adapt(self, message: &str) -> String {
        let message = LIMITS.iter().fold(message.to_owned(), |text, limit| text.replace(limit, ""));
        if self == Self::Rust {
            return message;
        }
        let message = PHRASES.iter().fold(message, |text, (rust, other)| text.replace(rust, other));
        let parts = message.split('`').map(|part| self.setting(part).unwrap_or_else(|| part.into()));
        parts.collect::<Vec<_>>().join("`")
    }

    /// The flag or key for a builder call such as `.key_expiries(1)`.
    fn setting(self, call: &str) -> Option<String> {
        let (method, value) = call.strip_prefix('.')?.strip_suffix(')')?.split_once('(')?;
        let mut known = Fault::NAMES.into_iter().chain(TimeFlag::ALL.map(|flag| flag.name)).chain(SETTINGS);
        let name = known.find(|name| *name == method.replace('_', "-"))?;
        Some(match (self, value) {
            (Self::File, "…") => name.into(),
            (Self::File, "") => format!("{name} = true"),
            (Self::File, "PATTERN") => format!("{name} = [\"PATTERN\"]"),
            (Self::File, "CMD") => format!("{name} = \"CMD\""),
            (Self::File, value) => format!("{name} = {value}"),
            (_, "" | "…") => format!("--{name}"),
            (_, value) => format!("--{name} {value}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn methods_become_flags_or_keys() {
        for (rust, flag, key) in [
            ("add `.key_expiries(1)`", "add `--key-expiries 1`", "add `key-expiries = 1`"),
            ("raise `.depth(…)`", "raise `--client-depth`", "raise `client-depth`"),
            ("without `.may_fail()`", "without `--may-fail`", "without `may-fail = true`"),
            ("`--check CMD` (`.final_check`)", "`--check CMD`", "`check = \"CMD\"`"),
            ("deleted `.lock(1)`", "deleted `.lock(1)`", "deleted `.lock(1)`"),
        ] {
            assert_eq!([Source::Rust, Source::Flags, Source::File].map(|source| source.adapt(rust)), [rust, flag, key]);
        }
    }
}
