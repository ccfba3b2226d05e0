//! `frontier`: which faults break a scenario, and which it survives.

use std::sync::atomic::Ordering;
use std::time::Duration;

use overtake_checker::check::{guarded, named_faults};
use overtake_checker::frontier::frontier as search;
use overtake_checker::search::Limits;
use overtake_sim::world::Budget;

use super::args::Bounds;
use super::exit::{Exit, Failure, Outcome};
use super::names::bounded;
use super::progress::Watcher;
use super::screen::{BAD, BUG, GOOD, STRONG, field, say, styled};
use super::shrink::faults;
use super::{CommandLine, interrupts};

/// Most faults of each kind, unless bounds are given.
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
) -> Outcome {
    let typed = bounds.faults().any(|(_, wanted)| wanted.is_some());
    let scenario = bounded(line.scenario(name)?, bounds)?;
    let most = bounds.faults().fold(Budget::NONE, |budget, (fault, wanted)| {
        let most = if typed { wanted.map_or(0, |_| scenario.budget().get(fault)) } else { MOST };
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
