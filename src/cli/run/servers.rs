//! The servers of a scenario of commands. Each row of the registry is a flag of `run` and a key of `overtake.toml`.

use clap::{Arg, ArgAction, ArgGroup, ArgMatches, value_parser};
use overtake_checker::Scenario;
use overtake_host::registry::{self, Entry};
use overtake_sim::zookeeper;
use serde::Serialize;
use toml::{Table, Value};

use crate::cli::exit::{Failure, Outcome};

const GROUP: &str = "server";

/// By a server's name, whether the scenario has it, or how many.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Servers(Table);

impl Servers {
    /// Removes the keys that name servers from the table.
    pub fn take_from(table: &mut Table) -> Self {
        let names = registry::entries().map(|entry| entry.kind.name);
        Self(names.filter_map(|name| Some((name.into(), table.remove(name)?))).collect())
    }

    fn count(&self, entry: &Entry) -> Outcome<u8> {
        let (name, may_be_many) = (entry.kind.name, entry.endpoint().instances.is_some());
        let count = match self.0.get(name) {
            None => Some(0),
            Some(Value::Boolean(has)) => Some((*has).into()),
            Some(Value::Integer(count)) if may_be_many => u8::try_from(*count).ok(),
            Some(_) => None,
        };
        let expected = if may_be_many { "true, false or a number of servers up to 255" } else { "true or false" };
        count.ok_or_else(|| Failure::bad_input(format!("`{name}` must be {expected}, not {}", self.0[name])))
    }

    /// Adds the servers to the scenario.
    pub fn apply(&self, mut scenario: Scenario) -> Outcome<Scenario> {
        let mut is_empty = true;
        for entry in registry::entries() {
            let count = self.count(entry)?;
            if count > 0 {
                (scenario, is_empty) = (scenario.server(entry.kind, count.into()), false);
            }
        }
        if is_empty {
            let mut names: Vec<_> = registry::entries().map(|entry| format!("`{}`", entry.kind.name)).collect();
            let last = names.pop().unwrap_or_default();
            return Err(Failure::bad_input(format!("there is no server; add {} or {last}", names.join(", "))));
        }
        // Programs parse ZooKeeper's sequence numbers, as in a fencing token.
        let has_zookeeper = self.0.get(zookeeper::KIND.name) == Some(&Value::Boolean(true));
        Ok(if has_zookeeper { scenario.literal_numbers() } else { scenario })
    }
}

fn flag(entry: &Entry) -> Arg {
    let (kind, endpoint) = (entry.kind, entry.endpoint());
    let variable = endpoint.first_variable.unwrap_or(endpoint.variable);
    let verb = if kind.profile.is_real { "Run a real, throw-away" } else { "Simulate" };
    let help = format!("{verb} {} at {variable} and localhost:{}", kind.title, endpoint.default_port);
    let flag = Arg::new(kind.name).long(kind.name).group(GROUP).help_heading("Servers");
    match endpoint.instances {
        Some(instances) => {
            let count = flag.value_name("N").num_args(0..=1).default_missing_value("1");
            count.value_parser(value_parser!(u8)).help(format!("{help}, or N {instances}"))
        }
        None => flag.action(ArgAction::SetTrue).help(help),
    }
}

impl clap::Args for Servers {
    fn augment_args(command: clap::Command) -> clap::Command {
        command.group(ArgGroup::new(GROUP).required(true).multiple(true)).args(registry::entries().map(flag))
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for Servers {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let value = |entry: &Entry| match entry.endpoint().instances {
            Some(_) => matches.get_one::<u8>(entry.kind.name).map(|count| Value::Integer((*count).into())),
            None => matches.get_flag(entry.kind.name).then_some(Value::Boolean(true)),
        };
        Ok(Self(registry::entries().filter_map(|entry| Some((entry.kind.name.into(), value(entry)?))).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|servers| *self = servers)
    }
}
