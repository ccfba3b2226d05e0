//! The flags for other bounds: `--clients`, and one for each builder method that allows a fault or bounds time.

use clap::{Arg, ArgMatches, Args, FromArgMatches};
use overtake_checker::scenario::time_flags::TimeFlag;
use overtake_checker::{Diagnostic, Feature, Scenario, Setting};
use overtake_sim::world::{Budget, Fault};

use super::exit::{Exit, Failure, Outcome};
use super::scenario_source::{SOURCE, Source};
use crate::traces::with_clients;

/// The heading of these flags in `--help`.
pub(super) const HEADING: &str = "Bounds (a fault's N is its maximum in one run)";

/// A flag that allows faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flag {
    Of(Fault),
    Pauses,
    ConnectionLosses,
    Failovers,
}

impl Flag {
    fn all() -> impl Iterator<Item = Self> {
        Fault::ALL.into_iter().map(Self::Of).chain([Self::Pauses, Self::ConnectionLosses, Self::Failovers])
    }

    fn name(self) -> &'static str {
        match self {
            Self::Of(fault) => fault.name(),
            Self::Pauses => "pauses",
            Self::ConnectionLosses => "connection-losses",
            Self::Failovers => "failovers",
        }
    }

    /// The kinds of faults whose bound it may set.
    fn faults(self) -> Vec<Fault> {
        match self {
            Self::Of(fault) => vec![fault],
            Self::Pauses => vec![Fault::Interrupt],
            Self::ConnectionLosses => vec![Fault::Timeout, Fault::Disconnect],
            Self::Failovers => vec![Fault::NodeLoss],
        }
    }

    fn arg(self) -> Arg {
        let help = match self {
            Self::Of(fault) => return number(fault.name(), fault.about()),
            Self::Pauses => "Pauses of a client, as in a Full GC (production code and commands)",
            Self::ConnectionLosses => "Broken connections of client libraries, with their requests in flight",
            Self::Failovers => "Failovers to a replica, which may lack the latest writes",
        };
        number(self.name(), help).conflicts_with_all(self.faults().into_iter().map(Fault::name))
    }

    /// Calls the builder method of the same name.
    fn apply(self, scenario: Scenario, count: u8) -> Scenario {
        let budget = scenario.budget();
        match self {
            Self::Of(Fault::KeyExpiry) => scenario.key_expiries(count),
            Self::Of(fault) => scenario.with_budget(budget.with(fault, count)),
            Self::Pauses => scenario.pauses(count),
            Self::ConnectionLosses => scenario.connection_losses(count),
            Self::Failovers => scenario.failovers(count),
        }
    }
}

fn number(name: &'static str, help: &'static str) -> Arg {
    Arg::new(name).long(name).value_name("N").value_parser(clap::value_parser!(usize)).help(help).help_heading(HEADING)
}

/// Bounds that replace those of a scenario. `odds` has its own flags for pauses and times, and sets `PAUSES` to false.
#[derive(Clone, Debug, Default)]
pub(super) struct Bounds<const PAUSES: bool = true> {
    clients: Option<usize>,
    faults: Vec<(Flag, usize)>,
    times: Vec<(TimeFlag, String)>,
}

impl<const PAUSES: bool> Bounds<PAUSES> {
    fn flags() -> impl Iterator<Item = Flag> {
        Flag::all().filter(|flag| PAUSES || *flag != Flag::Pauses)
    }

    fn time_flags() -> impl Iterator<Item = TimeFlag> {
        TimeFlag::ALL.into_iter().filter(|_| PAUSES)
    }

    /// Whether any bound was given.
    pub fn any(&self) -> bool {
        self.clients.is_some() || self.any_fault() || !self.times.is_empty()
    }

    /// Whether a bound was given for any fault.
    pub fn any_fault(&self) -> bool {
        !self.faults.is_empty()
    }

    /// Whether a bound was given for this fault.
    pub fn sets(&self, fault: Fault) -> bool {
        self.faults.iter().any(|(flag, _)| flag.faults().contains(&fault))
    }

    /// The flags that rule faults out. A command that reproduces a result needs them to override the scenario.
    pub fn zeros(&self) -> impl Iterator<Item = String> {
        self.faults.iter().filter(|(_, count)| *count == 0).map(|(flag, _)| format!("--{} 0", flag.name()))
    }

    /// The scenario with these bounds, and with messages in the terms of the current [`SOURCE`].
    pub fn apply(&self, scenario: &Scenario) -> Outcome<Scenario> {
        let mut scenario = scenario.clone().worded_for(SOURCE.get());
        // Flags can override the bounds of any scenario, but the user of a package types none.
        let source = if SOURCE.get().is_package() { SOURCE.get() } else { Source::Flags };
        if let Some(clients) = self.clients {
            scenario = with_clients(scenario, clients).map_err(Failure::bad_input)?;
        }
        for &(flag, count) in &self.faults {
            if flag == Flag::Pauses {
                scenario.require(Feature::Pauses).map_err(Failure::bad_input)?;
            }
            if count > Budget::MOST.into() {
                let [given, one] = [count, 1].map(|count| source.set(Setting::Fault(flag.name()), count));
                let evidence = format!("{given} is too many: it takes 0 to {}", Budget::MOST);
                let help = format!("allow fewer, starting with {one}");
                return Err(Failure::bad_input(Diagnostic::new("invalid scenario", evidence, help).to_string()));
            }
            scenario = flag.apply(scenario, count as u8);
        }
        for (flag, value) in &self.times {
            scenario.require_for_flag(Feature::TimeBound, Setting::Time(flag.name)).map_err(Failure::bad_input)?;
            let setting = source.name(Setting::Time(flag.name));
            let invalid = |why| Failure::new(Exit::Usage, format!("invalid value for {setting}: {why}"));
            scenario = flag.apply(scenario, value).map_err(invalid)?;
        }
        scenario.faults_can_strike().map_err(Failure::bad_input)?;
        Ok(scenario)
    }
}

#[cfg(feature = "process")]
impl Bounds {
    pub fn clients(&self) -> Option<usize> {
        self.clients
    }

    /// The flags for faults and time, without dashes in front, and their values.
    pub fn pairs(&self) -> impl Iterator<Item = (&'static str, String)> {
        let faults = self.faults.iter().map(|(flag, count)| (flag.name(), count.to_string()));
        faults.chain(self.times.iter().map(|(flag, value)| (flag.name, value.clone())))
    }

    /// The inverse of [`pairs`](Self::pairs), for the keys of a file.
    pub fn from_pairs<'a>(pairs: impl Iterator<Item = (&'a str, String)>) -> Outcome<Self> {
        let mut bounds = Self::default();
        for (key, value) in pairs {
            if let Some(flag) = Self::time_flags().find(|flag| flag.name == key) {
                bounds.times.push((flag, value));
            } else if let Some(flag) = Self::flags().find(|flag| flag.name() == key) {
                let setting = SOURCE.get().name(Setting::Fault(flag.name()));
                let invalid = |_| {
                    Failure::bad_input(format!("{setting} takes a number from 0 to {}, not {value:?}", Budget::MOST))
                };
                bounds.faults.push((flag, value.parse().map_err(invalid)?));
            } else {
                return Err(Failure::bad_input(format!(
                    "unknown key {key:?}; the keys are the flags of `run`, such as `key-expiries`"
                )));
            }
        }
        Ok(bounds)
    }
}

impl<const PAUSES: bool> Args for Bounds<PAUSES> {
    fn augment_args(command: clap::Command) -> clap::Command {
        let time = |flag: TimeFlag| {
            let arg = Arg::new(flag.name).long(flag.name).value_name(flag.value_name());
            arg.help(flag.help).help_heading("Time (production code)").hide_short_help(true)
        };
        let command = command.arg(number("clients", "Number of clients"));
        command.args(Self::flags().map(Flag::arg)).args(Self::time_flags().map(time))
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Self::augment_args(command)
    }
}

impl<const PAUSES: bool> FromArgMatches for Bounds<PAUSES> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let number = |name| matches.get_one::<usize>(name).copied();
        let faults = Self::flags().filter_map(|flag| Some((flag, number(flag.name())?))).collect();
        let time = |flag: TimeFlag| Some((flag, matches.get_one::<String>(flag.name)?.clone()));
        Ok(Self { clients: number("clients"), faults, times: Self::time_flags().filter_map(time).collect() })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_are_interrupts_of_production_code() {
        let scenario = Flag::Pauses.apply(overtake_checker::scenario("a service"), 2);
        assert_eq!(scenario.budget(), Budget::NONE.with(Fault::Interrupt, 2));
    }
}
