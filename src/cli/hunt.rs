//! `hunt`: many simulated runs of scenarios, for spaces that are too large to be searched; and `merge`, which joins them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use overtake_checker::check::guarded;
use overtake_checker::hunt::{Finding, Hunt, Tally, Trouble, hunt as hunt_now, merge as merge_now};
use overtake_checker::search::Limits;

use super::args::{Bounds, time};
use super::exit::{Exit, Failure, Outcome};
use super::names::{bounded, typed_bounds};
use super::progress::Watcher;
use super::screen::{BAD, BUG, STRONG, field, grouped, quoted, say, styled};
use super::shrink::size;
use super::{CommandLine, interrupts};
use crate::traces::slug;

/// How long to hunt when nothing says so.
const DEFAULT_TIME: Duration = Duration::from_secs(60);

/// How to hunt, and until when.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Hunt")]
pub(in crate::cli) struct Hunting {
    /// Seed; the same seed gives the same runs
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Stop after this many runs of each scenario
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub runs: Option<u64>,
    /// Stop after this time for each scenario [default: 60s, unless --runs is given]
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub time: Option<Duration>,
    /// Number of the first run, to split a hunt over several machines (see merge)
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub from: u64,
    /// Number of threads; does not change the results [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub threads: Option<u16>,
    /// Folder for progress and findings; the same command continues an interrupted hunt
    #[arg(long, value_name = "DIR", default_value = "hunts")]
    pub out: PathBuf,
}

impl Hunting {
    /// Which runs are done, as it is typed.
    fn typed_range(&self) -> String {
        let from = (self.from > 0).then(|| format!(" --from {}", self.from));
        from.into_iter().chain(self.runs.map(|runs| format!(" --runs {runs}"))).collect()
    }
}

fn failure(trouble: &Trouble) -> Failure {
    match trouble {
        Trouble::File(why) => Failure::new(Exit::CannotWrite, why),
        Trouble::Mismatch(why) => Failure::new(Exit::BadInput, why),
        Trouble::Broken(why) => Failure::new(Exit::NotCheckable, why),
    }
}

pub(super) fn hunt(line: &CommandLine, names: &[String], bounds: &Bounds, hunting: &Hunting) -> Outcome {
    let wanted = names.iter().map(|name| bounded(line.scenario(name)?, bounds)).collect::<Outcome<Vec<_>>>()?;
    let stop = Arc::default();
    interrupts(&stop);
    let mut exit = Exit::Inconclusive;
    for scenario in &wanted {
        let named = |why: String| Failure::bad_input(format!("{}: {why}", scenario.name()));
        let mut command = vec![line.program.clone(), "hunt".into(), quoted(scenario.name())];
        command.extend(typed_bounds(scenario));
        command.push(format!("--seed {}", hunting.seed));
        let hunt = Hunt {
            scenario,
            repair: line.scenarios.iter().find(|s| scenario.repair() == Some(s.name())),
            seed: hunting.seed,
            from: hunting.from,
            runs: hunting.runs,
            time: hunting.time.or(hunting.runs.is_none().then_some(DEFAULT_TIME)),
            threads: hunting.threads.map_or_else(|| Limits::default().threads, usize::from),
            folder: hunting.out.join(slug(scenario.name())),
            command: command.join(" "),
            stop: Arc::clone(&stop),
            watched: Arc::default(),
            shrink: Some(Limits { threads: 1, memory: 256 << 20, stop: Arc::clone(&stop), ..Limits::default() }),
        };
        let hunted = {
            let watcher = Watcher::new(1);
            watcher.started(0, scenario.name(), &hunt.watched);
            guarded(|| Ok(hunt_now(&hunt))).map_err(named)?.map_err(|trouble| failure(&trouble))?
        };
        let interrupted = stop.load(std::sync::atomic::Ordering::Relaxed);
        exit = exit.worse(if hunted.findings.is_empty() { Exit::Inconclusive } else { Exit::Falsified });
        tell(line, scenario.name(), &hunted.tally, &hunted.findings)?;
        if !hunted.unreached.is_empty() {
            field("never", styled(BAD, format!("it never happened that {}", hunted.unreached.join(", or that "))))?;
        }
        if hunted.resumed > 0 {
            field("resumed", format!("after {} runs", grouped(hunted.resumed as usize)))?;
        }
        let again = if interrupted { "continue" } else { "command" };
        field(again, format!("{}{}", hunt.command, hunting.typed_range()))?;
        if interrupted {
            exit = exit.worse(Exit::Interrupted);
            break;
        }
    }
    Ok(exit)
}

/// The answer first: what goes wrong, or what it is worth that nothing did.
fn tell(line: &CommandLine, name: &str, tally: &Tally, findings: &BTreeMap<String, Finding>) -> Outcome<()> {
    let runs = grouped(tally.runs as usize);
    if findings.is_empty() {
        say(format!("{}: no violation in {runs} runs", styled(STRONG, name)))?;
        field(
            "this is",
            format!("not a proof: up to 1 run in {} may still fail (95 % confidence)", one_in(tally.runs)),
        )?;
    }
    for (property, finding) in findings {
        let trace = finding.shrunk.as_ref().unwrap_or(&finding.found);
        say(format!("{}: {}", styled(STRONG, name), styled(BUG, format!("violates {property:?}"))))?;
        field("because", &trace.because)?;
        let how_often = tally.violated.get(property).map_or_else(String::new, |violated| {
            format!("{} of {runs} runs, first in ", grouped(violated.runs as usize))
        });
        field("found in", format!("{how_often}run {}", finding.run))?;
        field("shrunk", format!("from {} to {}", size(&finding.found), size(trace)))?;
        finding.doubts.iter().try_for_each(|doubt| field("", doubt))?;
        field("replay", format!("{} replay {}", line.program, quoted(&finding.file.display().to_string())))?;
    }
    if tally.outgrown > 0 {
        field("cut off", format!("{} runs, which needed more ids than a world has", grouped(tally.outgrown as usize)))?;
    }
    Ok(())
}

fn one_in(runs: u64) -> String {
    // The rule of three (Hanley and Lippman-Hand 1983, "If nothing goes wrong, is everything all right?").
    grouped((runs as usize / 3).max(1))
}

pub(super) fn merge(line: &CommandLine, folders: &[PathBuf], out: &Path) -> Outcome {
    let mut names = BTreeSet::new();
    for folder in folders {
        let hunts = std::fs::read_dir(folder)
            .map_err(|error| Failure::bad_input(format!("cannot read {}: {error}", folder.display())))?;
        names.extend(hunts.flatten().filter(|hunt| hunt.path().is_dir()).map(|hunt| hunt.file_name()));
    }
    let mut exit = Exit::Inconclusive;
    for name in names {
        let parts: Vec<PathBuf> =
            folders.iter().map(|folder| folder.join(&name)).filter(|part| part.is_dir()).collect();
        let (all, findings) = merge_now(&parts, &out.join(&name)).map_err(|trouble| failure(&trouble))?;
        if !findings.is_empty() {
            exit = exit.worse(Exit::Falsified);
        }
        tell(line, &all.scenario, &all.tally, &findings)?;
    }
    Ok(exit)
}
