//! `hunt`: many simulated runs of scenarios whose state spaces are too large to search.

mod args;
mod merge;
mod report;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use overtake_checker::Scenario;
use overtake_checker::check::guarded;
use overtake_checker::finding::former::{self, Fate};
use overtake_checker::finding::trace::{ascii_slug, slug};
use overtake_checker::hunt::{Finding, Hunt, Hunted, Progress, Trouble, hunt_observed};
use overtake_checker::search::Limits;
use overtake_sim::world::{Budget, Fault};
use serde_json::{Value, json};

use super::bounds::Bounds;
use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::screen::{BAD, field, grouped, notice, say, styled};
use super::units::value_name;
use super::{CommandLine, interrupts};
pub(super) use args::Hunting;
use args::Search;
pub(super) use merge::merge;

fn failure(trouble: &Trouble) -> Failure {
    match trouble {
        Trouble::File(why) => Failure::new(Exit::CannotWrite, why),
        Trouble::Mismatch(why) => Failure::new(Exit::BadInput, why),
        Trouble::Broken(why) => Failure::new(Exit::NotCheckable, why),
    }
}

pub(super) fn hunt(line: &CommandLine, names: &[String], bounds: &Bounds, hunting: &Hunting) -> Outcome {
    if hunting.from.checked_add(hunting.runs.unwrap_or(1)).is_none() {
        return Err(Failure::bad_input(format!("--from plus --runs is too large: the limit is {}", u64::MAX)));
    }
    let wanted =
        names.iter().map(|name| bounded(line.scenario(name)?, bounds, hunting)).collect::<Outcome<Vec<_>>>()?;
    if hunting.flat.is_some() {
        notice("`--flat` has no effect: hunts no longer count distinct states, and stop after --runs or --time");
    }
    let stop = Arc::default();
    interrupts(&stop);
    let mut exit = Exit::Inconclusive;
    let mut hunts = Vec::new();
    for (scenario, typed) in wanted.iter().zip(names) {
        let folder = folder_of(&hunting.folder(), scenario.name(), typed);
        let hunt = plan(line, scenario, folder, bounds, hunting, &stop);
        let (hunted, progress) = {
            let watcher = Watcher::new(1);
            watcher.started(0, scenario.name(), &hunt.watched);
            guarded(|| Ok(hunt_observed(&hunt, &hunting.sampling(), &announce)))
                .map_err(|why| Failure::bad_input(format!("{}: {why}", scenario.name())))
                .and_then(|hunted| hunted.map_err(|trouble| failure(&trouble)))
                .map_err(|failure| failure.or_interrupted(&stop))?
        };
        if report::has_violations(&hunted.tally, &hunted.findings) {
            exit = exit.worse(Exit::Falsified);
        }
        report::note_migration(&progress);
        if hunting.json {
            hunts.push(to_json(&hunt, hunting, &hunted, &progress));
        } else {
            report::print(line, &progress, &hunted.findings)?;
            print_session(&hunt, hunting, &hunted)?;
        }
        if stop.load(Ordering::Relaxed) {
            exit = exit.worse(Exit::Interrupted);
            break;
        }
    }
    if hunting.json {
        say(json!({ "hunts": hunts, "not_run": wanted.len() - hunts.len(), "exit": exit as u8 }))?;
    }
    Ok(exit)
}

/// Names a finding at once, because shrinking it may take long.
fn announce(finding: &Finding) {
    notice(format!("shrinking {}", finding.file.display()));
}

fn bounded(scenario: &Scenario, bounds: &Bounds, hunting: &Hunting) -> Outcome<Scenario> {
    let scenario = bounds.apply(scenario)?;
    if hunting.search != Search::Timed || bounds.any_fault() {
        return Ok(scenario);
    }
    let every_fault = Fault::ALL.into_iter().fold(Budget::NONE, |all, fault| all.with(fault, Budget::MOST));
    // The second pass drops the faults that depend on one that the first has dropped.
    let budget = scenario.that_may_strike(scenario.that_may_strike(every_fault));
    Ok(scenario.with_budget(budget))
}

/// The folder of a scenario's hunt. An earlier release may have started it under another name.
fn folder_of(out: &Path, name: &str, typed: &str) -> PathBuf {
    let was_renamed =
        |old: &str| former::lookup(old).is_some_and(|old| matches!(old.fate, Fate::Renamed(new) if new == name));
    let is_its_hunt = |folder: &PathBuf| {
        let stored = Progress::read(folder).ok().flatten();
        stored.is_some_and(|stored| stored.scenario == name || was_renamed(&stored.scenario))
    };
    let (usual, as_typed) = (out.join(slug(name)), out.join(slug(typed)));
    if is_its_hunt(&as_typed) {
        return as_typed;
    }
    if usual.exists() {
        return usual;
    }
    let former_names = former::all().map(|old| old.name);
    former_names.chain([name]).map(|old| out.join(ascii_slug(old))).find(is_its_hunt).unwrap_or(usual)
}

fn plan<'a>(
    line: &'a CommandLine,
    scenario: &'a Scenario,
    folder: PathBuf,
    bounds: &Bounds,
    hunting: &Hunting,
    stop: &Arc<AtomicBool>,
) -> Hunt<'a> {
    let mut command = vec![line.command_for("hunt", scenario, bounds)];
    command.extend(hunting.sampling().flags());
    command.push(format!("--seed {}", hunting.seed));
    let shrink = Limits { threads: 1, memory: 256 << 20, stop: Arc::clone(stop), ..Limits::default() };
    Hunt {
        scenario,
        repair: line.scenarios.iter().find(|s| scenario.repair() == Some(s.name())),
        seed: hunting.seed,
        from: hunting.from,
        runs: hunting.runs,
        time: hunting.time_limit(),
        threads: hunting.threads.map_or_else(|| Limits::default().threads, usize::from),
        folder,
        command: command.join(" "),
        stop: Arc::clone(stop),
        watched: Arc::default(),
        shrink: (!hunting.no_shrink).then_some(shrink),
    }
}

fn print_session(hunt: &Hunt<'_>, hunting: &Hunting, hunted: &Hunted) -> Outcome<()> {
    if !hunted.unreached.is_empty() {
        field("never", styled(BAD, format!("it never happened that {}", hunted.unreached.join(", or that "))))?;
    }
    if hunted.resumed > 0 {
        field("resumed", format!("after {} runs", grouped(hunted.resumed as usize)))?;
    }
    let label = if hunt.stop.load(Ordering::Relaxed) { "continue" } else { "command" };
    field(label, format!("{}{}", hunt.command, hunting.session_flags()))
}

fn to_json(hunt: &Hunt<'_>, hunting: &Hunting, hunted: &Hunted, progress: &Progress) -> Value {
    let stopped = match hunt.runs {
        _ if hunt.stop.load(Ordering::Relaxed) => "interrupted",
        Some(runs) if progress.to >= hunt.from + runs => "runs",
        _ => "time",
    };
    let mut value = report::json(progress, &hunted.findings, &hunt.folder);
    value["bounds"] = hunt.scenario.bounds().into();
    value["search"] = value_name(&hunting.search).into();
    value["parameters"]["step limit"] = hunting.steps.to_string().into();
    if hunting.search == Search::Pct {
        value["parameters"]["depth d"] = hunting.depth.to_string().into();
    }
    value["seed"] = hunt.seed.into();
    value["unreached"] = json!(hunted.unreached);
    value["stopped"] = stopped.into();
    value["reproduce"] = format!("{}{}", hunt.command, hunting.session_flags()).into();
    value
}
