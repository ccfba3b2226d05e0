//! `odds`: how likely one run goes wrong, and how many incidents a month that makes.

use std::sync::atomic::Ordering;

use clap::Args;
use overtake_checker::check::guarded;
use overtake_checker::odds::pauses::{TIMEOUTS, harm};
use overtake_checker::odds::{Estimate, Method, Question, at_least_one, runs_a_month};
use overtake_checker::search::Limits;
use overtake_checker::simulation::Timing;
use overtake_sim::time::{Distribution, duration};

use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::screen::{BUG, STRONG, Table, field, grouped, quoted, say, styled};
use super::{CommandLine, interrupts};
use crate::traces::with_clients;

/// Pauses that are drawn for each session time-out.
const PAUSES: u64 = 200_000;

/// What to ask.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Odds")]
pub(in crate::cli) struct Asking {
    /// Average time between two uses of the same cart, document or lock, such as 36h [default: all clients start at once]
    #[arg(long, value_name = "TIME", value_parser = every)]
    pub every: Option<u64>,
    /// Number of such carts, documents or locks
    #[arg(long, value_name = "N", default_value_t = 1.0, value_parser = positive)]
    pub things: f64,
    /// Number of places in the code with the same mistake
    #[arg(long, value_name = "N", default_value_t = 1.0, value_parser = positive)]
    pub cases: f64,
    /// One-way latency between a client and its server: exp:2ms, const:1ms, uniform:1ms..3ms, lognormal:1ms,0.5 or
    /// pareto:1ms,1.2,cap=60s
    #[arg(long, value_name = "DISTRIBUTION", default_value = "exp:1ms")]
    pub latency: Distribution,
    /// Time between reading and writing, or inside a critical section
    #[arg(long, value_name = "DISTRIBUTION", default_value = "exp:10ms")]
    pub think: Distribution,
    /// Precision of an estimate, in percent
    #[arg(long, value_name = "PERCENT", default_value_t = 10, value_parser = clap::value_parser!(u8).range(1..=100))]
    pub within: u8,
    /// Limit of simulated runs
    #[arg(long, value_name = "N", default_value_t = 10_000_000)]
    pub runs: u64,
    /// Seed; the same seed gives the same runs
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Number of threads; does not change the answer [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub threads: Option<u16>,
    /// Instead of a scenario: the probability that one run fails, to compute the incidents per month
    #[arg(long, value_name = "P", value_parser = probability, requires = "every", conflicts_with_all = ["name", "pauses"])]
    pub chance: Option<f64>,
    /// Instead of a scenario: how often a pause (Full GC) of this length leaves two clients holding one lock
    #[arg(long, value_name = "DISTRIBUTION", conflicts_with = "name")]
    pub pauses: Option<Distribution>,
}

fn every(text: &str) -> Result<u64, String> {
    duration::parse(text).and_then(|length| if length > 0 { Ok(length) } else { Err("longer than nothing".into()) })
}

fn positive(text: &str) -> Result<f64, String> {
    match text.replace([',', '_'], "").parse::<f64>() {
        Ok(number) if number > 0.0 && number <= 1e15 => Ok(number),
        _ => Err("write a number above 0".into()),
    }
}

fn probability(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok().filter(|number| (0.0..=1.0).contains(number));
    number.ok_or_else(|| "write a probability from 0 to 1, such as 1e-9".into())
}

impl Asking {
    fn timing(&self) -> Timing {
        Timing { latency: self.latency.clone(), work: self.think.clone(), ..Timing::default() }
    }

    /// Incidents in a month, where a run of so many clients goes wrong with that probability.
    fn incidents(&self, clients: usize, probability: f64) -> Option<f64> {
        Some(self.things * self.cases * runs_a_month(clients, self.every?) * probability)
    }

    fn tell_incidents(&self, clients: usize, probability: &Estimate) -> Outcome<()> {
        let of = |probability| self.incidents(clients, probability);
        let (Some(expected), Some(low), Some(high)) =
            (of(probability.value), of(probability.low), of(probability.high))
        else {
            return Ok(());
        };
        let interval = if low < high { format!(" ({} to {})", number(low), number(high)) } else { String::new() };
        let months = 100.0 * at_least_one(expected);
        field(
            "incidents",
            format!("{}{interval} per month; {} % of all months have at least one", number(expected), number(months)),
        )
    }
}

/// A number as a person reads it.
fn number(x: f64) -> String {
    match x {
        0.0 => "0".into(),
        x if x >= 1_000.0 => grouped(x.round() as usize),
        x if x >= 0.01 => format!("{x:.2}"),
        x => format!("{x:.1e}"),
    }
}

pub(super) fn odds(line: &CommandLine, name: Option<&str>, clients: Option<usize>, asking: &Asking) -> Outcome {
    match (name, asking.chance, &asking.pauses) {
        (Some(name), ..) => of_scenario(line, name, clients, asking),
        (_, Some(chance), _) => {
            // Two clients, of which each pair of neighbours is a run.
            let incidents = asking.incidents(2, chance).unwrap_or_default();
            say(format!("{} incidents a month", styled(STRONG, number(incidents))))?;
            Ok(Exit::AsExpected)
        }
        (.., Some(pauses)) => of_pauses(asking, pauses),
        _ => Err(Failure::bad_input("odds needs the name of a scenario, or --chance, or --pauses")),
    }
}

fn of_scenario(line: &CommandLine, name: &str, clients: Option<usize>, asking: &Asking) -> Outcome {
    let scenario = line.scenario(name)?.clone();
    let scenario = match clients {
        Some(clients) => with_clients(scenario, clients).map_err(Failure::bad_input)?,
        None => scenario,
    };
    let question = Question {
        timing: asking.timing(),
        every: asking.every,
        within: f64::from(asking.within) / 100.0,
        runs: asking.runs,
        seed: asking.seed,
        threads: asking.threads.map_or_else(|| Limits::default().threads, usize::from),
        ..Question::about(&scenario)
    };
    interrupts(&question.stop);
    let answer = {
        let watcher = Watcher::new(1);
        watcher.started(0, scenario.name(), &question.watched);
        guarded(|| question.answer())
    };
    let answer = answer.map_err(|why| {
        let exit = if question.stop.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Inconclusive };
        Failure::new(exit, format!("{}: {why}", scenario.name()))
    })?;
    let (probability, clients) = (answer.probability, scenario.size());
    let method = match answer.method {
        Method::Search => "proved by searching all orders of events".into(),
        Method::Exact => "exact".into(),
        Method::Sampling => format!("{} simulated runs", grouped(probability.runs as usize)),
        Method::RareEvents => {
            format!("{} simulated runs in which clients come close together", grouped(probability.runs as usize))
        }
    };
    let wrong = match probability.value {
        0.0 => "never goes wrong without faults".into(),
        p if p >= 0.01 => format!("{:.1} % of all runs go wrong", 100.0 * p),
        p => format!("1 run in {} goes wrong", grouped((1.0 / p).round() as usize)),
    };
    say(format!("{}: {}", styled(STRONG, scenario.name()), styled(BUG, wrong)))?;
    let interval = match probability.low < probability.high {
        true => format!(", 95 % confidence: {:.2e} to {:.2e}", probability.low, probability.high),
        false => String::new(),
    };
    field("probability", format!("{:.2e} ({method}{interval})", probability.value))?;
    asking.tell_incidents(clients, &probability)?;
    let arrive = match asking.every {
        Some(every) => format!("come one by one, on average one in {}", duration::text(every)),
        None => "start at the same moment".into(),
    };
    let timing = format!("latency {}, think time {}, no faults", asking.latency, asking.think);
    field("assumes", format!("{clients} clients that {arrive}; {timing}"))?;
    Ok(Exit::AsExpected)
}

/// For each session time-out: the shares of pauses that did some harm.
fn of_pauses(asking: &Asking, pauses: &Distribution) -> Outcome {
    let harm = harm(pauses, &asking.timing(), &TIMEOUTS, PAUSES, asking.seed);
    let cell = |share: &Estimate| match share.value {
        0.0 => (STRONG, format!("fewer than 1 in {}", grouped((1.0 / share.high) as usize))),
        p => (BUG, format!("1 in {}", grouped((1.0 / p).round() as usize))),
    };
    let row = |harm: &overtake_checker::odds::pauses::Harm| {
        let timeout = (STRONG, duration::text(harm.timeout));
        vec![timeout, cell(&harm.expired), cell(&harm.two_holders), cell(&harm.two_writers)]
    };
    say(format!("Of all pauses ({}) of a lock's holder:", quoted(&pauses.to_string())))?;
    let head = vec!["session time-out", "session lost", "two hold the lock", "two write"];
    Table { head, right: &[], rows: harm.iter().map(row).collect() }.lines().into_iter().try_for_each(say)?;
    field("assumes", format!("latency {}, critical section {}", asking.latency, asking.think))?;
    Ok(Exit::AsExpected)
}
