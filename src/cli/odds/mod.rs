//! `odds`: the probability that one run fails, and the resulting incidents per month.

mod args;
mod incidents;
mod parameters;

use std::sync::atomic::Ordering;

use overtake_checker::check::guarded;
use overtake_checker::odds::pauses::{Harm, TIMEOUTS, harm};
use overtake_checker::odds::{Estimate, Method, Odds, Sample, Study};
use overtake_checker::search::Limits;
use overtake_checker::simulation::Timing;
use overtake_checker::{Feature, Options, Verdict, check};
use overtake_sim::time::{Distribution, duration};
use overtake_sim::world::Fault;
use serde_json::{Value, json};

use super::bounds::Bounds;
use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::screen::{BUG, STRONG, Table, field, grouped, notice, quoted, say, styled};
use super::{CommandLine, interrupts};
pub(super) use args::Asking;
use args::{How, Parameters};

/// Pauses that are drawn for each session timeout.
const PAUSES: u64 = 200_000;

pub(super) fn odds(line: &CommandLine, name: Option<&str>, bounds: &Bounds<false>, asking: &Asking) -> Outcome {
    match (name, asking.chance, &asking.pauses) {
        _ if asking.slide => incidents::slide(asking.json),
        (Some(name), ..) => of_scenario(line, name, bounds, asking),
        (_, Some(chance), _) => of_chance(line, chance, asking),
        (.., Some(pauses)) => of_pauses(asking, pauses),
        _ => Err(Failure::bad_input("odds needs the name of a scenario, or --chance, or --pauses")),
    }
}

fn of_chance(line: &CommandLine, chance: f64, asking: &Asking) -> Outcome {
    // Two clients, of which each pair of neighbours is a run.
    let traffic = asking.traffic(2).expect("--chance requires a frequency");
    if asking.json {
        say(json!({
            "chance": chance,
            "incidents": traffic.json(&Estimate { value: chance, low: chance, high: chance, runs: 0 }),
            "reproduce": format!("{} odds --chance {chance:e} {}", line.program, asking.flags()),
            "exit": 0,
        }))?;
    } else {
        say(format!("{} incidents a month", styled(STRONG, incidents::number(traffic.incidents(chance)))))?;
    }
    Ok(Exit::AsExpected)
}

fn of_scenario(line: &CommandLine, name: &str, bounds: &Bounds<false>, asking: &Asking) -> Outcome {
    let scenario = bounds.apply(line.scenario(name)?)?;
    // `answer` would refuse too, but its errors are reported as inconclusive.
    scenario.require(Feature::Odds).map_err(Failure::bad_input)?;
    let (mut study, parameters) = asking.study(&scenario)?;
    let mut reproduce = format!("{} odds {} --clients {}", line.program, quoted(scenario.name()), scenario.size());
    for (fault, max) in scenario.budget().iter().filter(|(fault, _)| bounds.sets(*fault)) {
        study.max_faults = study.max_faults.with(fault, max);
        reproduce += &format!(" --{} {max}", fault.name());
        if max > 0 && !study.injects(fault) {
            notice(format!("`--{}` has no effect unless --time says how often the fault occurs", fault.name()));
        }
    }
    if study.conditions.lost_calls + study.conditions.lost_replies > 0.0 && !study.injects(Fault::Timeout) {
        notice("`lost-calls` and `lost-answers` have no effect without `--time call-timeout=…`");
    }
    interrupts(&study.question.stop);
    let answer = {
        let watcher = Watcher::new(1);
        watcher.started(0, scenario.name(), &study.question.watched);
        guarded(|| study.answer())
    };
    let exit = match &answer {
        Ok(_) => Exit::AsExpected,
        Err(_) if study.question.stop.load(Ordering::Relaxed) => Exit::Interrupted,
        Err(_) => Exit::Inconclusive,
    };
    if asking.method == How::Exact && answer.as_ref().is_ok_and(|(odds, _)| !is_exact(odds)) {
        notice("this is an estimate: exact answers need exponential times, no --service, no faults and fewer states");
    }
    if asking.json {
        let mut value = to_json(&study, &parameters, asking, &answer);
        value["reproduce"] = format!("{reproduce} {}", asking.flags()).into();
        value["exit"] = (exit as u8).into();
        say(value)?;
    } else {
        let (odds, _) = answer.map_err(|why| Failure::new(exit, format!("{}: {why}", scenario.name())))?;
        print(&study, &odds, asking)?;
        field("assumes", assumptions(&study, &parameters).join("; "))?;
    }
    Ok(exit)
}

fn is_exact(odds: &Odds) -> bool {
    matches!(odds.method, Method::Search | Method::Exact)
}

fn has_faults(study: &Study<'_>) -> bool {
    Fault::ALL.into_iter().any(|fault| study.conditions.injects(fault))
}

fn method(answer: &Odds, is_production_code: bool) -> String {
    let probability = answer.probability;
    match answer.method {
        // The search either ignores the clock, or keeps within bounds that the drawn times can exceed.
        Method::Search if is_production_code => "a bounded search found no violation".into(),
        Method::Search => "proved by searching all orders of events".into(),
        Method::Exact => "exact".into(),
        Method::Sampling => format!("{} simulated runs", grouped(probability.runs as usize)),
        Method::RareEvents => {
            format!("{} simulated runs with importance sampling", grouped(probability.runs as usize))
        }
    }
}

/// How the clients start, and how long things take.
fn assumptions(study: &Study<'_>, parameters: &Parameters) -> [String; 2] {
    let start = match (study.question.every, study.period) {
        (Some(every), _) => format!("arrive one at a time, on average one every {}", duration::text(every)),
        (None, Some(period)) => format!("each start at a random moment within {}", duration::text(period)),
        (None, None) => "start at the same moment".into(),
    };
    let times = parameters.iter().map(|(name, value)| format!("{} {value}, ", name.replace("work", "think time")));
    let faults = if has_faults(study) { "no other faults" } else { "no faults" };
    [format!("{} clients that {start}", study.question.scenario.size()), times.collect::<String>() + faults]
}

fn print(study: &Study<'_>, answer: &Odds, asking: &Asking) -> Outcome<()> {
    let (scenario, probability) = (study.question.scenario, answer.probability);
    let method = method(answer, scenario.has_clock());
    let wrong = match probability.value {
        0.0 if scenario.has_clock() => "no failing run was found".into(),
        0.0 if has_faults(study) => "never fails with these faults".into(),
        0.0 => "never fails without faults".into(),
        p if p >= 0.01 => format!("{:.1} % of all runs fail", 100.0 * p),
        p => format!("1 run in {} fails", grouped((1.0 / p).round() as usize)),
    };
    say(format!("{}: {}", styled(STRONG, scenario.name()), styled(BUG, wrong)))?;
    let interval = match probability.low < probability.high {
        true => format!(", 95 % confidence: {:.2e} to {:.2e}", probability.low, probability.high),
        false => String::new(),
    };
    field("probability", format!("{:.2e} ({method}{interval})", probability.value))?;
    asking.traffic(scenario.size()).map_or(Ok(()), |traffic| traffic.print(&probability))
}

/// The keys are part of the interface. `states`, `distance` and `violated` come from a search of at most `--states`.
fn to_json(
    study: &Study<'_>,
    parameters: &Parameters,
    asking: &Asking,
    answer: &Result<(Odds, Sample), String>,
) -> Value {
    let scenario = study.question.scenario;
    let options = Options { limits: Limits { every_property: true, ..study.limits() }, ..Options::default() };
    let checked = guarded(|| check(&study.scenario(), &options)).ok();
    let findings = match checked.as_ref().map(|checked| &checked.verdict) {
        Some(Verdict::Falsified(findings)) => &findings[..],
        _ => &[],
    };
    let (odds, sample) = answer.clone().ok().unzip();
    let estimate = odds.map(|odds| odds.probability);
    let assumptions = assumptions(study, parameters);
    json!({
        "name": scenario.name(),
        "bounds": scenario.bounds(),
        "starts": assumptions[0],
        "parameters": parameters,
        "seed": asking.seed,
        "method": odds.as_ref().map_or_else(|| "simulated runs".into(), |odds| method(odds, scenario.has_clock())),
        "states": checked.as_ref().filter(|checked| checked.seen.stopped.is_none()).map(|checked| checked.seen.states),
        "distance": findings.iter().map(|finding| finding.taken.len()).min(),
        "violated": findings.iter().map(|finding| finding.property).collect::<Vec<_>>(),
        "assumptions": assumptions,
        "never": odds.is_some_and(|odds| odds.method == Method::Search),
        "exact": odds.as_ref().is_some_and(is_exact),
        "probability": estimate.map(|estimate| estimate.value),
        "low": estimate.map(|estimate| estimate.low),
        "high": estimate.map(|estimate| estimate.high),
        "runs": estimate.map(|estimate| estimate.runs),
        "hits": sample.map(|sample| sample.hits),
        "effective": sample.map(|sample| sample.effective),
        "no_answer": answer.as_ref().err(),
        "incidents": estimate.zip(asking.traffic(scenario.size())).map(|(estimate, traffic)| traffic.json(&estimate)),
    })
}

/// For each session timeout: the shares of pauses that did some harm.
fn of_pauses(asking: &Asking, pauses: &Distribution) -> Outcome {
    let parse = |text: &str| text.parse::<Distribution>().map_err(Failure::bad_input);
    let timing = Timing { latency: parse(&asking.latency)?, work: parse(&asking.think)?, ..Timing::default() };
    let harm = harm(pauses, &timing, &TIMEOUTS, PAUSES, asking.seed);
    if asking.json {
        let share = |share: Estimate| json!({ "probability": share.value, "low": share.low, "high": share.high });
        let row = |harm: &Harm| {
            json!({
                "timeout": duration::text(harm.timeout),
                "expired": share(harm.expired),
                "two_holders": share(harm.two_holders),
                "two_writers": share(harm.two_writers),
            })
        };
        say(json!({ "pauses": pauses.to_string(), "timeouts": harm.iter().map(row).collect::<Vec<_>>(), "exit": 0 }))?;
        return Ok(Exit::AsExpected);
    }
    let cell = |share: &Estimate| match share.value {
        0.0 => (STRONG, format!("fewer than 1 in {}", grouped((1.0 / share.high) as usize))),
        p => (BUG, format!("1 in {}", grouped((1.0 / p).round() as usize))),
    };
    let row = |harm: &Harm| {
        let timeout = (STRONG, duration::text(harm.timeout));
        vec![timeout, cell(&harm.expired), cell(&harm.two_holders), cell(&harm.two_writers)]
    };
    say(format!("Of all pauses ({}) of a lock's holder:", quoted(&pauses.to_string())))?;
    let head = vec!["session timeout", "session lost", "two hold the lock", "two write"];
    Table { head, right: &[], rows: harm.iter().map(row).collect() }.lines().into_iter().try_for_each(say)?;
    field("assumes", format!("latency {}, critical section {}", asking.latency, asking.think))?;
    Ok(Exit::AsExpected)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_search_of_a_model_is_called_a_proof() {
        let never = Odds { probability: Estimate { value: 0.0, low: 0.0, high: 0.0, runs: 0 }, method: Method::Search };
        assert!(method(&never, false).contains("proved"));
        assert!(!method(&never, true).contains("proved"));
    }
}
