//! Reads and writes `overtake.toml`.

use std::path::Path;

use overtake_checker::Scenario;
use serde::{Deserialize, Serialize};

use super::definition::Definition;
use super::servers::Servers;
use crate::cli::exit::{Failure, Outcome};
use crate::cli::files;
use crate::cli::scenario_source::{SOURCE, Source};

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Config {
    scenario: Vec<Definition>,
}

/// The scenarios of a file. No command runs until one of them is checked.
pub fn load(path: &Path, memory: usize) -> Outcome<Vec<Scenario>> {
    SOURCE.set(Source::File);
    let text = files::read(path)?;
    let config: Config = toml::from_str(&text)
        .map_err(|error| Failure::bad_input(format!("{}: {}", path.display(), error.to_string().trim_end())))?;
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
    toml::to_string(&Config { scenario: vec![definition.clone()] })
        .map_err(|error| Failure::bad_input(format!("the scenario cannot be written as TOML: {error}")))
}
