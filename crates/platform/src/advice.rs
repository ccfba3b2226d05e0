//! Names a setting in a message as the user would write it: as a builder method, a flag, a key of `overtake.toml` or an
//! option of a package.
//!
//! A [`Setting`] becomes text only through a [`Source`], when the message is built. Finished messages contain users'
//! text, and are never rewritten.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::{Mutex, PoisonError};

/// Where the user has defined a scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Source {
    /// Rust code that also starts the check and sets its limits, such as a test.
    #[default]
    Library,
    /// Rust code that hands the scenario to a command line.
    Rust,
    /// The flags of `run`.
    Flags,
    /// The keys of `overtake.toml`.
    File,
    /// The keywords of the Python package.
    Python,
    /// The options of the Node package.
    Node,
}

/// A setting of a scenario that can also be written without Rust. The words of a name may be separated by dashes,
/// underscores or spaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Setting {
    /// The budget of a fault, by its plural name.
    Fault(&'static str),
    /// A bound on time, such as `longest-work`.
    Time(&'static str),
    /// That the scenario has this server.
    Server(&'static str),
    /// How many instances of this server it has.
    ServerCount(&'static str),
    /// An option without a value, such as `may-fail`.
    Switch(&'static str),
    /// The number of clients.
    Clients,
    /// How many steps of each client are followed.
    Depth,
    /// The mark during which faults hit a client.
    HitWhile,
    /// The data that the comparison with serial orders leaves out.
    Ignore,
    /// The program that creates the initial data.
    Setup,
    /// The program that judges the final data.
    Check,
    /// That this default property of commands is off. This has no method.
    Without(&'static str),
    /// Only an exhaustive proof passes. This has no key.
    Strict,
    /// No fault hits a client. This has no flag.
    Spared,
    /// The clients are meant to change no data.
    ReadOnly,
}

impl Setting {
    fn method(self) -> String {
        match self {
            Self::Depth => "depth".into(),
            Self::Ignore => "ignoring".into(),
            Self::Check => "final_check".into(),
            _ => self.key().replace('-', "_"),
        }
    }

    /// The key in a file, which is also the name of the flag.
    fn key(self) -> String {
        let name = match self {
            Self::Fault(name) | Self::Time(name) | Self::Switch(name) => name,
            Self::Server(name) | Self::ServerCount(name) => name,
            Self::Clients => "clients",
            Self::Depth => "client-depth",
            Self::HitWhile => "hit-while",
            Self::Ignore => "ignore",
            Self::Setup => "setup",
            Self::Check => "check",
            Self::Without(_) => "without",
            Self::Strict => "strict",
            Self::Spared => "spared",
            Self::ReadOnly => "read-only",
        };
        name.replace(['_', ' '], "-")
    }
}

impl Source {
    /// Whether the user can call builder methods.
    pub fn is_rust(self) -> bool {
        matches!(self, Self::Library | Self::Rust)
    }

    /// Whether the clients are functions, for which a package has written the commands.
    pub fn is_package(self) -> bool {
        matches!(self, Self::Python | Self::Node)
    }

    /// Whether the scenario was read from an `overtake.toml`, whoever has written that.
    pub fn is_in_file(self) -> bool {
        self == Self::File || self.is_package()
    }

    /// Chooses between two phrases that differ in more than the name of a setting.
    pub fn pick<T>(self, in_rust: T, otherwise: T) -> T {
        if self.is_rust() { in_rust } else { otherwise }
    }

    /// The setting in backticks, without a particular value.
    pub fn name(self, setting: Setting) -> String {
        use Setting::*;
        let (method, key) = (setting.method(), setting.key());
        let is_switch = matches!(setting, Server(_) | Switch(_) | Strict | Spared);
        match (self, setting) {
            (_, ReadOnly) => self.name(Switch("read-only")),
            (Self::Python | Self::Node, Without(property)) => self.set(setting, format!("{property:?}")),
            (Self::Python | Self::Node, Check) => self.assign("invariant", "…"),
            (Self::Python | Self::Node, Ignore) => self.set(setting, "[\"PATTERN\"]"),
            (Self::Python, Server(_) | Switch(_)) => self.set(setting, "True"),
            (Self::Node, Server(_) | Switch(_)) => self.set(setting, "true"),
            (Self::Python | Self::Node, _) if !is_switch => self.set(setting, "…"),
            (Self::File, Without(property)) => format!("`{key} = [\"{property}\"]`"),
            (_, Without(property)) => format!("`--{key} {property}`"),
            (Self::Library | Self::Rust, _) => format!("`.{method}({})`", if is_switch { "" } else { "…" }),
            (Self::Flags, Ignore) => format!("`--{key} PATTERN`"),
            (Self::Flags, Check) => format!("`--{key} CMD`"),
            (Self::File, Ignore) => format!("`{key} = [\"PATTERN\"]`"),
            (Self::File, Check) => format!("`{key} = \"CMD\"`"),
            (_, Spared) | (Self::File, Server(_) | Switch(_)) => format!("`{key} = true`"),
            (_, Strict) | (Self::Flags, _) => format!("`--{key}`"),
            _ => format!("`{key}`"),
        }
    }

    /// The setting in backticks, with this value.
    pub fn set(self, setting: Setting, value: impl Display) -> String {
        match (self.is_rust(), setting) {
            (true, Setting::Clients) => self.assign(&setting.method(), format!("{value}, …")),
            (true, _) => self.assign(&setting.method(), value),
            (false, _) => self.assign(&setting.key(), value),
        }
    }

    /// How the user sets this limit of the search.
    pub fn limit(self, name: &str) -> String {
        match self {
            Self::Library => format!("--{name} (`Limits::{name}`)"),
            Self::Python | Self::Node => self.assign(name, "…"),
            Self::Rust | Self::Flags | Self::File => format!("--{name}"),
        }
    }

    fn assign(self, name: &str, value: impl Display) -> String {
        match self {
            Self::Library | Self::Rust => format!("`.{name}({value})`"),
            Self::Flags => format!("`--{name} {value}`"),
            Self::File => format!("`{name} = {value}`"),
            Self::Python => format!("`{}={value}`", name.replace('-', "_")),
            Self::Node => format!("`{}: {value}`", camel_case(name)),
        }
    }
}

fn camel_case(key: &str) -> String {
    let mut words = key.split('-');
    let mut name = words.next().unwrap_or_default().to_owned();
    for mut letters in words.map(str::chars) {
        name.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        name.extend(letters);
    }
    name
}

/// For the released fields and functions whose help is a `&'static str`. Each distinct text is leaked once, so it must
/// not contain anything that varies between checks.
pub fn intern(help: String) -> &'static str {
    crate::internal_static! {
        static KNOWN: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    }
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let interned = known.get(help.as_str()).copied().unwrap_or_else(|| help.leak());
    known.insert(interned);
    interned
}

#[cfg(test)]
mod tests {
    use super::Setting::*;
    use super::*;

    const SOURCES: [Source; 3] = [Source::Rust, Source::Flags, Source::File];

    #[test]
    fn a_setting_is_a_method_a_flag_or_a_key() {
        for (setting, expected) in [
            (Time("longest_work"), ["`.longest_work(…)`", "`--longest-work`", "`longest-work`"]),
            (Depth, ["`.depth(…)`", "`--client-depth`", "`client-depth`"]),
            (Server("mongodb"), ["`.mongodb()`", "`--mongodb`", "`mongodb = true`"]),
            (ServerCount("memcached"), ["`.memcached(…)`", "`--memcached`", "`memcached`"]),
            (Switch("may-fail"), ["`.may_fail()`", "`--may-fail`", "`may-fail = true`"]),
            (Ignore, ["`.ignoring(…)`", "`--ignore PATTERN`", "`ignore = [\"PATTERN\"]`"]),
            (Check, ["`.final_check(…)`", "`--check CMD`", "`check = \"CMD\"`"]),
            (Without("ends"), ["`--without ends`", "`--without ends`", "`without = [\"ends\"]`"]),
            (Strict, ["`.strict()`", "`--strict`", "`--strict`"]),
            (Spared, ["`.spared()`", "`spared = true`", "`spared = true`"]),
        ] {
            assert_eq!(SOURCES.map(|source| source.name(setting)), expected);
        }
    }

    #[test]
    fn a_value_follows_the_name() {
        for (setting, expected) in [
            (Fault("node losses"), ["`.node_losses(2)`", "`--node-losses 2`", "`node-losses = 2`"]),
            (Clients, ["`.clients(2, …)`", "`--clients 2`", "`clients = 2`"]),
        ] {
            assert_eq!(SOURCES.map(|source| source.set(setting, 2)), expected);
        }
    }

    #[test]
    fn a_package_has_the_syntax_of_its_language() {
        let packages = [Source::Python, Source::Node];
        for (setting, expected) in [
            (Time("longest_work"), ["`longest_work=…`", "`longestWork: …`"]),
            (Depth, ["`client_depth=…`", "`clientDepth: …`"]),
            (Server("mongodb"), ["`mongodb=True`", "`mongodb: true`"]),
            (Switch("may-fail"), ["`may_fail=True`", "`mayFail: true`"]),
            (Ignore, ["`ignore=[\"PATTERN\"]`", "`ignore: [\"PATTERN\"]`"]),
            (Check, ["`invariant=…`", "`invariant: …`"]),
            (Without("ends"), ["`without=\"ends\"`", "`without: \"ends\"`"]),
            (Strict, ["`--strict`"; 2]),
        ] {
            assert_eq!(packages.map(|source| source.name(setting)), expected);
        }
        assert_eq!(packages.map(|source| source.set(Fault("node losses"), 2)), ["`node_losses=2`", "`nodeLosses: 2`"]);
        assert_eq!(packages.map(|source| source.limit("time")), ["`time=…`", "`time: …`"]);
    }

    #[test]
    fn a_command_line_has_no_fields_for_limits() {
        assert_eq!(Source::Library.limit("time"), "--time (`Limits::time`)");
        assert_eq!(SOURCES.map(|source| source.limit("time")), ["--time"; 3]);
    }
}
