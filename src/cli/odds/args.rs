//! The flags of `odds`.

use std::collections::BTreeMap;

use clap::{ArgGroup, Args, ValueEnum};
use overtake_checker::Scenario;
use overtake_checker::odds::{Approach, Question, Study, runs_a_month};
use overtake_checker::search::Limits;
use overtake_sim::time::{Distribution, duration};

use super::incidents::Traffic;
use super::parameters::{self, DEFAULT_LENGTHS, period, probability};
use crate::cli::exit::{Failure, Outcome};
use crate::cli::screen::{notice, quoted};
use crate::cli::units::value_name;

/// The question and its parameters.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Odds", group = ArgGroup::new("frequency").args(["every", "per"]))]
pub(in crate::cli) struct Asking {
    /// Average time between two uses of the same cart, document or lock, such as 36h [default: all clients
    /// start at once]
    #[arg(long, value_name = "TIME", value_parser = period)]
    pub every: Option<u64>,
    /// Instead of --every: the number of uses in the period of --per
    #[arg(long, value_name = "N", requires = "per", conflicts_with = "every", value_parser = positive)]
    pub rate: Option<f64>,
    /// The period of --rate, such as month or 90min; without --rate, each client starts once in each period
    #[arg(long, value_name = "TIME", value_parser = period)]
    pub per: Option<u64>,
    /// Number of such carts, documents or locks
    #[arg(long, value_name = "N", default_value_t = 1.0, value_parser = positive)]
    pub things: f64,
    /// Number of places in the code with the same mistake
    #[arg(long, value_name = "N", default_value_t = 1.0, value_parser = positive)]
    pub cases: f64,
    /// One-way latency between a client and its server: exp:2ms, const:1ms, uniform:1ms..3ms, lognormal:1ms,0.5,
    /// pareto:1ms,1.2,cap=60s, or file:PATH with measurements
    #[arg(long, value_name = "DISTRIBUTION", default_value = "exp:1ms", value_parser = distribution)]
    pub latency: String,
    /// Time between reading and writing, or inside a critical section
    #[arg(long, value_name = "DISTRIBUTION", default_value = "exp:10ms", value_parser = distribution)]
    pub think: String,
    /// Time that a server needs for a request [default: part of the latency]
    #[arg(long, value_name = "DISTRIBUTION", value_parser = distribution)]
    pub service: Option<String>,
    /// Any other delay, or the rate of a fault, such as client-pause-every=exp:1h; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    pub time: Vec<(String, String)>,
    /// How to find the probability
    #[arg(long, value_enum, default_value_t = How::Auto)]
    pub method: How,
    /// Maximum number of states for an exact result
    #[arg(long, value_name = "N", default_value_t = 300_000)]
    pub states: usize,
    /// Precision of an estimate, in percent
    #[arg(long, value_name = "PERCENT", default_value_t = 10.0, value_parser = percent)]
    pub within: f64,
    /// Maximum number of simulated runs
    #[arg(long, value_name = "N", default_value_t = 10_000_000)]
    pub runs: u64,
    /// Seed; the same seed gives the same runs
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Number of threads; does not change the result [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub threads: Option<u16>,
    /// Instead of a scenario: the probability that one run fails, to compute the incidents per month
    #[arg(long, value_name = "P", value_parser = probability, requires = "frequency")]
    #[arg(conflicts_with_all = ["name", "pauses"])]
    pub chance: Option<f64>,
    /// Instead of a scenario: how often a pause (Full GC) of this length leaves two clients holding one lock
    #[arg(long, value_name = "DISTRIBUTION", conflicts_with_all = ["name", "service", "time"])]
    pub pauses: Option<Distribution>,
    /// Check the worked example on Murphy's law in Marco Schumacher's talk "Race conditions in distributed systems"
    #[arg(long, hide = true, conflicts_with_all = ["chance", "pauses"])]
    pub slide: bool,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum How {
    /// Exactly if every time is exponential, and otherwise as with `starts`
    Auto,
    /// Like `auto`, with a notice if the answer is only an estimate
    Exact,
    /// Simulation, with importance sampling of the clients' start times
    Starts,
    /// Plain Monte Carlo simulation
    Plain,
    #[value(hide = true)]
    Race,
    #[value(hide = true)]
    Split,
}

fn positive(text: &str) -> Result<f64, String> {
    match text.replace([',', '_'], "").parse::<f64>() {
        Ok(number) if number > 0.0 && number <= 1e15 => Ok(number),
        _ => Err("expected a number above 0".into()),
    }
}

fn percent(text: &str) -> Result<f64, String> {
    let number = text.trim_end_matches('%').trim().parse().ok().filter(|number| (0.1..=100.0).contains(number));
    number.ok_or_else(|| "expected a percentage from 0.1 to 100".into())
}

/// Checks a distribution. A file of measurements is read later.
fn distribution(text: &str) -> Result<String, String> {
    if text.starts_with("file:") { Ok(text.into()) } else { Ok(text.parse::<Distribution>()?.to_string()) }
}

fn assignment(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE, such as client-pause-every=exp:1h")?;
    Ok((name.trim().into(), value.trim().into()))
}

/// The parameters of virtual time that are in effect, by name.
pub(super) type Parameters = BTreeMap<String, String>;

impl Asking {
    /// The mean gap between two clients, if they arrive as a Poisson process.
    fn gap(&self) -> Option<u64> {
        self.every.or_else(|| Some(((self.per? as f64 / self.rate?) as u64).max(1)))
    }

    /// The traffic of runs with this many clients, if a frequency was given.
    pub(super) fn traffic(&self, clients: usize) -> Option<Traffic> {
        let runs = match self.gap() {
            Some(gap) => runs_a_month(clients, gap),
            None => (30 * duration::DAY) as f64 / self.per? as f64,
        };
        Some(Traffic { things: self.things, cases: self.cases, runs })
    }

    fn parameters(&self) -> Parameters {
        let mut all = Parameters::from([("latency".into(), self.latency.clone()), ("work".into(), self.think.clone())]);
        all.extend(self.service.clone().map(|service| ("service".into(), service)));
        all.extend(self.time.iter().cloned());
        for (name, length) in DEFAULT_LENGTHS {
            if all.get(&format!("{name}-every")).is_some_and(|gap| gap != "never") {
                all.entry(name.into()).or_insert_with(|| length.into());
            }
        }
        all
    }

    pub(super) fn study<'a>(&self, scenario: &'a Scenario) -> Outcome<(Study<'a>, Parameters)> {
        let mut study = Study::of(Question {
            every: self.gap(),
            within: self.within / 100.0,
            runs: self.runs,
            seed: self.seed,
            threads: self.threads.map_or_else(|| Limits::default().threads, usize::from),
            ..Question::about(scenario)
        });
        study.period = self.per.filter(|_| self.rate.is_none());
        study.max_states = self.states;
        study.approach = match self.method {
            How::Auto | How::Exact => Approach::Auto,
            How::Starts => Approach::Importance,
            How::Plain => Approach::Plain,
            How::Race | How::Split => {
                let method = value_name(&self.method);
                notice(format!("`--method {method}` was removed; `auto` finds the same probability"));
                Approach::Auto
            }
        };
        let mut in_effect = Parameters::new();
        for (name, value) in self.parameters() {
            if parameters::set(&mut study, &name, &value)
                .map_err(|why| Failure::bad_input(format!("{name}={value}: {why}")))?
            {
                in_effect.insert(name, value);
            }
        }
        Ok((study, in_effect))
    }

    /// The flags that determine the result.
    pub(super) fn flags(&self) -> String {
        let mut flags = Vec::new();
        flags.extend(self.every.map(|every| format!("--every {}", duration::text(every))));
        flags.extend(self.rate.map(|rate| format!("--rate {rate}")));
        flags.extend(self.per.map(|per| format!("--per {}", duration::text(per))));
        flags.push(format!("--things {} --cases {}", self.things, self.cases));
        flags.extend(self.parameters().iter().map(|(name, value)| format!("--time {name}={}", quoted(value))));
        flags.push(format!("--method {} --within {}", value_name(&self.method), self.within));
        flags.push(format!("--runs {} --states {} --seed {}", self.runs, self.states, self.seed));
        flags.join(" ")
    }
}
