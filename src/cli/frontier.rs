//! `frontier`: which faults break a scenario, and which it survives.

use std::sync::atomic::Ordering;
use std::time::Duration;

use overtake_checker::check::{guarded, named_faults};
use overtake_checker::frontier::{Frontier, frontier as search};
use overtake_checker::search::Limits;
use overtake_sim::world::Budget;
use serde_json::{Value, json};

use super::bounds::Bounds;
use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::screen::{BAD, BUG, GOOD, STRONG, field, say, styled};
use super::shrink::faults;
use super::{CommandLine, interrupts};

/// The default maximum for each kind of fault.
const MOST: u8 = 2;

fn text(budget: Budget) -> String {
    faults(&named_faults(budget))
}

pub(super) fn frontier(
    line: &CommandLine,
    name: &str,
    bounds: &Bounds,
    total: u32,
    memory: usize,
    time: Option<Duration>,
    as_json: bool,
) -> Outcome {
    let scenario = bounds.apply(line.scenario(name)?)?;
    let most = scenario.budget().iter().fold(Budget::NONE, |budget, (fault, given)| {
        let most = match bounds.sets(fault) {
            true => given,
            false if bounds.any_fault() => 0,
            false => MOST,
        };
        budget.with(fault, most.min(total.min(Budget::MOST.into()) as u8))
    });
    let limits = Limits { memory, time, ..Limits::default() };
    interrupts(&limits.stop);
    let watcher = Watcher::new(1);
    let found = guarded(|| {
        search(&scenario, most, total, &limits, |budget| {
            watcher.done(0);
            watcher.started(0, &text(budget), &limits.progress);
        })
    })
    .map_err(|why| Failure::bad_input(format!("{}: {why}", scenario.name())))?;
    drop(watcher);
    let exit = match found.undecided.is_empty() {
        _ if limits.stop.load(Ordering::Relaxed) => Exit::Interrupted,
        true => Exit::AsExpected,
        false => Exit::Inconclusive,
    };
    if as_json {
        let given = scenario.clone().with_budget(if bounds.any_fault() { most } else { Budget::NONE });
        let mut value = to_json(&found);
        value["name"] = scenario.name().into();
        value["clients"] = scenario.size().into();
        value["most"] = faults_json(most);
        value["total"] = total.into();
        value["reproduce"] = format!("{} --total {total}", line.command_for("frontier", &given, bounds)).into();
        value["exit"] = (exit as u8).into();
        return say(value).map(|()| exit);
    }
    say(format!("{}, {} clients", styled(STRONG, scenario.name()), scenario.size()))?;
    for (budget, violated) in &found.breaking {
        let violated: Vec<String> = violated.iter().map(|property| format!("{property:?}")).collect();
        field("breaks with", format!("{}, which violates {}", styled(BUG, text(*budget)), violated.join(" and ")))?;
    }
    if found.breaking.is_empty() && found.undecided.is_empty() && found.surviving.len() > 3 {
        let any = format!("any {total} of: {}", text(scenario.that_may_strike(most)));
        field("survives", styled(GOOD, any))?;
    } else {
        found.surviving.iter().try_for_each(|budget| field("survives", styled(GOOD, text(*budget))))?;
    }
    for (budget, why) in &found.undecided {
        field("undecided", format!("{}: {why}", styled(BAD, text(*budget))))?;
    }
    Ok(exit)
}

fn faults_json(budget: Budget) -> Value {
    named_faults(budget).into_iter().collect()
}

/// The keys are part of the interface.
fn to_json(found: &Frontier) -> Value {
    let is_within = |small: Budget, large: Budget| small.iter().all(|(fault, count)| count <= large.get(fault));
    let breaks = found.breaking.iter().map(|(budget, violated)| {
        let smaller_undecided = found.undecided.iter().any(|(other, _)| is_within(*other, *budget));
        json!({ "faults": faults_json(*budget), "violated": violated, "smaller_undecided": smaller_undecided })
    });
    let survives = found.surviving.iter().copied();
    let larger_undecided = |budget: &Budget| found.undecided.iter().any(|(other, _)| is_within(*budget, *other));
    let undecided = found.undecided.iter().map(|(budget, why)| json!({ "faults": faults_json(*budget), "why": why }));
    json!({
        "breaks": breaks.collect::<Value>(),
        "survives": survives.clone().map(faults_json).collect::<Value>(),
        "survives_larger_undecided": survives.filter(larger_undecided).map(faults_json).collect::<Value>(),
        "undecided": undecided.collect::<Value>(),
        // Vacuous results are among the undecided ones.
        "nothing_happens": [],
        "searches": found.searches,
    })
}
