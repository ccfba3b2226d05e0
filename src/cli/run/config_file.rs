//! Reads and writes `overtake.toml`.

use std::fmt::Display;
use std::path::Path;

use overtake_checker::Scenario;
use serde::{Deserialize, Serialize};

use super::config_keys::Definition;
use super::servers::Servers;
use crate::cli::exit::{Failure, Outcome};
use crate::cli::scenario_source::{SOURCE, Source};

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Config {
    package: Option<Package>,
    scenario: Vec<Definition>,
}

/// The package that has written a file. Advice names its options instead of the file's keys.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Package {
    Python,
    Node,
}

/// Reads UTF-8, or the UTF-16 that Windows PowerShell writes.
fn read(path: &Path) -> Outcome<String> {
    let failure = |why: &dyn Display| Failure::bad_input(format!("cannot read {}: {why}", path.display()));
    let bytes = std::fs::read(path).map_err(|error| failure(&error))?;
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let units: Option<Vec<_>> = bytes.chunks(2).map(|pair| pair.try_into().ok().map(unit)).collect();
        String::from_utf16(&units?).ok()
    };
    let text = match &bytes[..] {
        [0xFF, 0xFE, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xFE, 0xFF, rest @ ..] => utf16(rest, u16::from_be_bytes),
        _ => String::from_utf8(bytes).ok(),
    };
    text.ok_or_else(|| failure(&"it is neither UTF-8 nor UTF-16; save it as UTF-8"))
}

/// The scenarios of a file. No command runs until one of them is checked.
pub fn load(path: &Path, memory: usize) -> Outcome<Vec<Scenario>> {
    let text = read(path)?;
    if text.parse::<toml::Table>().is_ok_and(|table| table.get("scenario").is_some_and(toml::Value::is_table)) {
        return Err(Failure::bad_input(format!("{}: write `[[scenario]]`, with double brackets", path.display())));
    }
    let config: Config = toml::from_str(&text)
        .map_err(|error| Failure::bad_input(format!("{}: {}", path.display(), error.to_string().trim_end())))?;
    SOURCE.set(match config.package {
        Some(Package::Python) => Source::Python,
        Some(Package::Node) => Source::Node,
        None => Source::File,
    });
    if config.scenario.is_empty() {
        return Err(Failure::bad_input(format!("{}: there is no `[[scenario]]`", path.display())));
    }
    let base = Path::new(".").join(path.parent().unwrap_or(path));
    let build = |mut definition: Definition| {
        definition.servers = Servers::take_from(&mut definition.bounds);
        let place = format!("{}: scenario {:?}", path.display(), definition.name);
        definition
            .scenario(&base, memory)
            .map_err(|failure| Failure::bad_input(format!("{place}: {}", failure.sentence)))
    };
    config.scenario.into_iter().map(build).collect()
}

/// The text of a file with one scenario.
pub fn text(definition: &Definition) -> Outcome<String> {
    toml::to_string(&Config { package: None, scenario: vec![definition.clone()] })
        .map_err(|error| Failure::bad_input(format!("the scenario cannot be written as TOML: {error}")))
}
