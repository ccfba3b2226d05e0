//! The parameters of virtual time that `odds --time NAME=VALUE` sets.

use overtake_checker::odds::Study;
use overtake_checker::simulation::conditions::{Delay, Durations, Outage};
use overtake_sim::time::{Distribution, duration};
use overtake_sim::world::Fault;

use crate::cli::screen::notice;

/// What a parameter sets.
#[derive(Clone, Copy)]
enum Target {
    Delay(Delay),
    Fault(Fault),
    Tick,
    SessionTimeout,
    LostCalls,
    LostReplies,
    DuplicatedCalls,
    MaxSteps,
}

const PARAMETERS: &[(&str, Target)] = &[
    ("latency", Target::Delay(Delay::Latency)),
    ("service", Target::Delay(Delay::Service)),
    ("commit", Target::Delay(Delay::Commit)),
    ("forward", Target::Delay(Delay::Forward)),
    ("replicate", Target::Delay(Delay::Replicate)),
    ("work", Target::Delay(Delay::Work)),
    ("timer", Target::Delay(Delay::Timer)),
    ("tick", Target::Tick),
    ("timeout", Target::SessionTimeout),
    ("client-pause-every", Target::Delay(Delay::Between(Outage::ClientPause))),
    ("client-pause", Target::Delay(Delay::During(Outage::ClientPause))),
    ("server-pause-every", Target::Delay(Delay::Between(Outage::ServerPause))),
    ("server-pause", Target::Delay(Delay::During(Outage::ServerPause))),
    ("silence-every", Target::Delay(Delay::Between(Outage::Partition))),
    ("silence", Target::Delay(Delay::During(Outage::Partition))),
    ("reset-every", Target::Fault(Fault::Disconnect)),
    ("crash-every", Target::Fault(Fault::Crash)),
    ("crash", Target::Fault(Fault::Restart)),
    ("interrupt-every", Target::Fault(Fault::Interrupt)),
    ("resync-every", Target::Fault(Fault::Resync)),
    ("server-restart-every", Target::Fault(Fault::Election)),
    ("call-timeout", Target::Fault(Fault::Timeout)),
    ("lost-calls", Target::LostCalls),
    ("lost-answers", Target::LostReplies),
    ("doubled-calls", Target::DuplicatedCalls),
    ("redelivery", Target::Fault(Fault::Redelivery)),
    ("eviction", Target::Fault(Fault::Eviction)),
    ("node-loss-every", Target::Fault(Fault::NodeLoss)),
    ("node-loss", Target::Fault(Fault::NodeReturn)),
    ("node-restart-every", Target::Fault(Fault::NodeRestart)),
    ("most-steps", Target::MaxSteps),
];

/// Parameters of mechanisms that the simulation no longer has.
const REMOVED: [&str; 8] = ["election", "server-restart", "retransmit", "waking", "library", "drift", "race", "limit"];

/// How long a fault lasts if only `NAME-every` is given.
pub(super) const DEFAULT_LENGTHS: [(&str, &str); 5] = [
    ("client-pause", "pareto:100ms,0.8,cap=60s"),
    ("server-pause", "pareto:50ms,1,cap=30s"),
    ("silence", "lognormal:3s,1.2"),
    ("crash", "uniform:1s..20s"),
    ("node-loss", "uniform:1s..30s"),
];

/// Sets a parameter, and returns whether it has any effect.
pub(super) fn set(study: &mut Study<'_>, name: &str, value: &str) -> Result<bool, String> {
    if REMOVED.contains(&name) {
        notice(format!("`--time {name}` has no effect: the simulation no longer models it"));
        return Ok(false);
    }
    let Some(&(_, target)) = PARAMETERS.iter().find(|(known, _)| *known == name) else {
        let names: Vec<&str> = PARAMETERS.iter().map(|(name, _)| *name).collect();
        return Err(format!("unknown parameter\n  help: the parameters are {}", names.join(", ")));
    };
    let (timing, conditions) = (&mut study.question.timing, &mut study.conditions);
    match target {
        Target::Fault(_) | Target::Delay(Delay::Between(_)) if value == "never" => return Ok(false),
        Target::Fault(fault) => conditions.faults.push((fault, durations(value)?)),
        // Whatever a timing can express goes there, so that an exact answer stays possible.
        Target::Delay(delay) => match (delay, durations(value)?) {
            (Delay::Latency, Durations::Drawn(latency)) => timing.latency = latency,
            (Delay::Work, Durations::Drawn(work)) => timing.work = work,
            (Delay::Service, Durations::Drawn(Distribution::Constant(0))) => {}
            (delay, durations) => {
                conditions.delays.insert(delay, durations);
            }
        },
        Target::Tick => timing.tick = period(value)?,
        Target::SessionTimeout => timing.session_timeout = period(value)?,
        Target::LostCalls => conditions.lost_calls = probability(value)?,
        Target::LostReplies => conditions.lost_replies = probability(value)?,
        Target::DuplicatedCalls => conditions.duplicated_calls = probability(value)?,
        Target::MaxSteps => study.max_steps = value.parse().map_err(|_| "expected a number of steps")?,
    }
    Ok(true)
}

/// Parses a positive duration, in nanoseconds.
pub(super) fn period(text: &str) -> Result<u64, String> {
    let length = match text.trim() {
        "hour" => duration::HOUR,
        "day" => duration::DAY,
        "week" => 7 * duration::DAY,
        "month" => 30 * duration::DAY,
        other => duration::parse(other)?,
    };
    if length > 0 { Ok(length) } else { Err("expected a time above 0".into()) }
}

pub(super) fn probability(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok().filter(|number| (0.0..=1.0).contains(number));
    number.ok_or_else(|| "expected a probability from 0 to 1, such as 1e-9".into())
}

/// Parses a distribution, or reads the measurements of `file:PATH`.
fn durations(text: &str) -> Result<Durations, String> {
    let Some(path) = text.strip_prefix("file:") else { return text.parse().map(Durations::Drawn) };
    let content = std::fs::read_to_string(path).map_err(|error| format!("cannot read {path}: {error}"))?;
    let mut measured = Vec::new();
    for (line, number) in content.lines().zip(1..) {
        if let Some(text) = measurement(line.trim()) {
            measured.push(duration::parse(text).map_err(|why| format!("{path}, line {number}: {why}"))?);
        }
    }
    if measured.is_empty() {
        Err(format!("{path} contains no duration"))
    } else {
        Ok(Durations::Measured(measured.into()))
    }
}

/// The duration in a line: all of it, or the length of a pause in a JVM's log (`-Xlog:gc`).
fn measurement(line: &str) -> Option<&str> {
    match line.chars().next()? {
        '#' => None,
        '[' => line.rsplit(' ').next().filter(|last| line.contains(" Pause ") && last.ends_with("ms")),
        _ => Some(line),
    }
}
