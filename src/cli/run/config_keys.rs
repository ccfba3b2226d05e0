//! The description of a scenario of commands, as `overtake.toml` holds it and as `run` builds it from flags.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use overtake_checker::{Scenario, scenario};
use overtake_models::properties;
use overtake_process::{Command, Role};
use overtake_sim::program::Program;
use serde::{Deserialize, Deserializer, Serialize};

use super::locks::nobody_takes_anothers_lock;
use super::serial_orders::{Calls, KINDS_VARIABLE};
use super::servers::Servers;
use crate::cli::bounds::Bounds;
use crate::cli::exit::{Failure, Outcome};
use crate::cli::scenario_source::{COMMANDS, SOURCE};

/// The number of clients if none is given.
const DEFAULT_CLIENTS: usize = 2;

/// A program and its arguments.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(untagged, expecting = "a command: a string, or an array of strings")]
pub enum Words {
    /// Split as a shell would, but without expansions or operators.
    Line(String),
    List(Vec<String>),
}

/// A property that is checked unless it is turned off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum DefaultProperty {
    /// Every client exits
    Ends,
    /// At most one client has the mark `holds`
    Holds,
    /// Nobody deletes, overwrites or renews another client's lock
    Keys,
    /// The final data and the declared results are those of a serial order
    Serial,
    /// No line is printed more often than in a serial order (a warning)
    Output,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Definition {
    pub name: String,
    pub about: Option<String>,
    /// The property that is expected to be violated.
    pub violates: Option<String>,
    /// Relative to the file.
    pub directory: Option<PathBuf>,
    /// Their keys are read into `bounds` first.
    #[serde(flatten, skip_deserializing)]
    pub servers: Servers,
    #[serde(default, skip_serializing_if = "is_default")]
    pub zxids: bool,
    pub command: Option<Words>,
    /// Commands that replace `command` in serial orders.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub serial: Vec<Words>,
    pub clients: Option<usize>,
    /// The commands of workers that run in the background of the clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub background: Vec<Words>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub may_fail: bool,
    pub hit_while: Option<String>,
    pub setup: Option<Words>,
    pub check: Option<Words>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub without: Vec<DefaultProperty>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub ignore: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub deny_warnings: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub deny_notices: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub read_only: bool,
    /// Every other key is a flag for a bound.
    #[serde(flatten)]
    pub bounds: toml::Table,
    #[serde(default, deserialize_with = "variables", skip_serializing_if = "is_default")]
    pub env: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub client: Vec<Client>,
}

/// Clients with a command of their own.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Client {
    name: Option<String>,
    command: Words,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    serial: Vec<Words>,
    /// The packages give this instead of `serial`.
    calls: Option<Calls>,
    count: Option<usize>,
    may_fail: Option<bool>,
    #[serde(default)]
    spared: bool,
    hit_while: Option<String>,
    #[serde(default, deserialize_with = "variables")]
    env: BTreeMap<String, String>,
}

/// Reads environment variables, whose values need no quotes if they are integers or booleans.
fn variables<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error> {
    let variable = |(name, value): (String, toml::Value)| match value {
        toml::Value::String(text) => Ok((name, text)),
        toml::Value::Integer(_) | toml::Value::Boolean(_) => Ok((name, value.to_string())),
        _ => Err(serde::de::Error::custom(format!("the variable {name} must be a string, an integer or a boolean"))),
    };
    toml::Table::deserialize(deserializer)?.into_iter().map(variable).collect()
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Words {
    fn split(&self) -> Outcome<Vec<String>> {
        let words = match self {
            Self::List(words) => words.clone(),
            Self::Line(line) => {
                let words = shlex::split(line);
                let words =
                    words.ok_or_else(|| Failure::bad_input(format!("the command {line:?} has an open quote")))?;
                if let Some(operator) =
                    words.iter().find(|word| ["&&", "||", "|", ";", ">", "<"].contains(&word.as_str()))
                {
                    let help = "no shell runs it, so write `sh -c '…'`";
                    return Err(Failure::bad_input(format!("the command {line:?} contains `{operator}`; {help}")));
                }
                words
            }
        };
        if words.is_empty() { Err(Failure::bad_input("a command is empty")) } else { Ok(words) }
    }
}

impl Client {
    /// Turns `calls` into the commands of `serial`.
    fn with_serial_orders(mut self) -> Outcome<Self> {
        let Some(calls) = self.calls.take() else { return Ok(self) };
        if !self.serial.is_empty() {
            return Err(Failure::bad_input("give either `serial` or `calls` in a `[[scenario.client]]` table"));
        }
        let plan = calls.plan()?;
        self.env.insert(KINDS_VARIABLE.into(), plan.kinds());
        self.serial = plan.commands.into_iter().map(Words::List).collect();
        Ok(self)
    }
}

impl Definition {
    fn groups(&self) -> Outcome<Vec<Client>> {
        match (&self.command, &self.client[..]) {
            (Some(command), []) => Ok(vec![Client {
                name: None,
                command: command.clone(),
                serial: self.serial.clone(),
                calls: None,
                count: Some(self.clients.unwrap_or(DEFAULT_CLIENTS)),
                may_fail: None,
                spared: false,
                hit_while: None,
                env: BTreeMap::new(),
            }]),
            (None, [_, ..]) if !self.serial.is_empty() => Err(Failure::bad_input(
                "give `serial` in the `[[scenario.client]]` table of the client that it replaces",
            )),
            (None, [_, ..]) if self.clients.is_none() => {
                self.client.iter().cloned().map(Client::with_serial_orders).collect()
            }
            _ => Err(Failure::bad_input("give either `command` and `clients`, or `[[scenario.client]]` tables")),
        }
    }

    fn with_properties(&self, mut scenario: Scenario) -> Scenario {
        let has = |property| !self.without.contains(&property);
        if has(DefaultProperty::Holds) {
            scenario = scenario.property_if_it_applies(properties::at_most_one_live_holder());
        }
        if has(DefaultProperty::Keys) {
            scenario = scenario.tracking_locks().property_if_it_applies(nobody_takes_anothers_lock());
        }
        if has(DefaultProperty::Ends) {
            scenario = scenario.property_if_it_applies(properties::nobody_waits_forever());
            scenario = scenario.property(properties::everybody_ends());
        }
        scenario = self.ignore.iter().fold(scenario, |scenario, pattern| scenario.ignoring(pattern));
        if !has(DefaultProperty::Serial) {
            scenario = scenario.ignoring_results();
        } else if self.check.is_none() {
            scenario = scenario.serializable_if_it_applies();
        }
        if !has(DefaultProperty::Output) {
            scenario = scenario.ignoring_output();
        }
        if self.deny_warnings {
            scenario = scenario.deny_warnings();
        }
        if self.deny_notices {
            scenario = scenario.deny_notices();
        }
        if self.read_only {
            scenario = scenario.read_only();
        }
        scenario.property(properties::no_program_fails())
    }

    fn bounds(&self) -> Outcome<Bounds> {
        let text = |value: &toml::Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        Bounds::from_pairs(self.bounds.iter().map(|(key, value)| (key.as_str(), text(value))))
    }

    /// Builds the scenario. Its commands run in `base`, and their parked processes share half of `memory`.
    pub fn scenario(&self, base: &Path, memory: usize) -> Outcome<Scenario> {
        if self.name.trim().is_empty() {
            return Err(Failure::bad_input("the name is empty; give one by which `check` and traces can refer to it"));
        }
        let groups = self.groups()?;
        let program = |name: &str, words: &Words, own: &BTreeMap<String, String>, role: Role| -> Outcome<Program> {
            let mut command = Command::new(words.split()?);
            command.directory = self.directory.as_ref().map_or_else(|| base.into(), |directory| base.join(directory));
            command.environment = self.env.clone().into_iter().chain(own.clone()).collect();
            command.memory = memory / 2;
            command.role = role;
            command.source = SOURCE.get();
            // The user of a package has never seen the command line.
            command.name = command.source.is_package().then(|| name.into());
            Ok(command.into_program())
        };
        let scenario = scenario(&self.name).about(self.about.clone().unwrap_or_default()).subject(COMMANDS);
        let scenario = self.servers.apply(scenario)?;
        let mut scenario = if self.zxids { scenario.zxids() } else { scenario };
        for group in &groups {
            let name = group.name.as_deref().unwrap_or("client");
            let client = |words| program(name, words, &group.env, Role::Client);
            let stand_ins = group.serial.iter().map(client).collect::<Outcome<_>>()?;
            let (program, count) = (client(&group.command)?.with_stand_ins(stand_ins), group.count.unwrap_or(1));
            scenario = scenario.clients_running(count, program).named(name);
            if group.may_fail.unwrap_or(self.may_fail) {
                scenario = scenario.may_fail();
            }
            if group.spared {
                scenario = scenario.spared();
            }
            if let Some(mark) = group.hit_while.as_ref().or(self.hit_while.as_ref()) {
                scenario = scenario.hit_while(mark.clone().leak());
            }
        }
        for (at, words) in self.background.iter().enumerate() {
            let name = if self.background.len() == 1 { "worker".into() } else { format!("worker {}", at + 1) };
            let worker = program(&name, words, &BTreeMap::new(), Role::Client)?;
            scenario = scenario.clients_running(1, worker).named(&name).background();
            if self.may_fail {
                scenario = scenario.may_fail();
            }
            if let Some(mark) = &self.hit_while {
                scenario = scenario.hit_while(mark.clone().leak());
            }
        }
        scenario = self.with_properties(scenario);
        if let Some(setup) = &self.setup {
            let setup = program("the setup", setup, &BTreeMap::new(), Role::Setup(self.name.clone()))?;
            scenario = scenario.setup_running(setup);
        }
        if let Some(check) = &self.check {
            let check = program("the invariant", check, &BTreeMap::new(), Role::Check(self.name.clone()))?;
            scenario = scenario.final_check_running(check);
        }
        if let Some(expected) = &self.violates {
            let names: Vec<_> = scenario.all_properties().iter().map(|property| property.name).collect();
            let unknown = || Failure::bad_input(format!("`violates` must be one of {names:?}, not {expected:?}"));
            scenario = scenario.expect_violation(names.iter().find(|name| *name == expected).ok_or_else(unknown)?);
        }
        self.bounds()?.apply(&scenario)
    }
}
