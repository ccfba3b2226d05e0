//! Advice for a violation of a default property that the program may be meant to violate.

use overtake_platform::advice::Setting;
use overtake_sim::program::Program;
use overtake_sim::world::{Fault, Ticks, World};

use super::alone::Alone;
use super::assumptions::merged_hosts;
use super::{Finding, Verdict};
use crate::property::{Kind, no_program_fails};
use crate::scenario::Scenario;

/// The advice on each violated property that has some.
pub(super) fn for_verdict(
    scenario: &Scenario,
    world: &World,
    alone: &Alone,
    verdict: &Verdict,
) -> Vec<(&'static str, String)> {
    let Verdict::Falsified(findings) = verdict else { return Vec::new() };
    let source = scenario.wording();
    let help = |finding: &Finding| {
        let property = scenario.all_properties().iter().find(|property| property.name == finding.property)?;
        if property.name == no_program_fails().name {
            let setting = source.name(Setting::Switch("may-fail"));
            return (world.has_clock() && alone.failure.is_none() && is_cut_off(world, finding)).then(|| {
                format!("if a client may give up after a connection loss or a pause, allow that with {setting}")
            });
        }
        // The only such properties of commands are those that `without` calls `ends`.
        let is_about_ends = !source.is_rust() && matches!(property.kind, Kind::Eventually(_) | Kind::AtRest(_));
        (is_about_ends && alone.endless().next().is_some()).then(|| {
            format!("for a worker that is meant to run forever, use {}", source.name(Setting::Without("ends")))
        })
    };
    let lists_connections = world.setup().programs.iter().any(Program::lists_connections);
    let note = "`CLIENT LIST` shows a client only its own connections; check that this run does not depend on that";
    let merged = merged_hosts(&world.setup().programs).next();
    let merged = merged.map(|merged| format!("{merged} here; check that this run does not depend on that"));
    let help = |finding| help(finding).or_else(|| merged.clone()).or_else(|| lists_connections.then(|| note.into()));
    let needs_ticks = world.config().ticks == Ticks::AfterRequests;
    let ticks = "each request takes 1 ms in this run, which the violation needs; look at where the clock is read";
    let help = |finding| help(finding).or_else(|| needs_ticks.then(|| ticks.into()));
    findings.iter().filter_map(|finding| Some((finding.property, help(finding)?))).collect()
}

/// Whether the run has a connection loss or a pause.
fn is_cut_off(world: &World, finding: &Finding) -> bool {
    let Some(left) = finding.taken.last().map(|last| world.view(&last.state).budget()) else { return false };
    let has_struck = |fault| left.get(fault) < world.setup().budget.get(fault);
    [Fault::Timeout, Fault::Disconnect, Fault::Interrupt].into_iter().any(has_struck)
}
