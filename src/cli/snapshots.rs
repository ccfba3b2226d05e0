//! `snapshots`: the generated files that are kept in git. These are the expected verdicts with exact counts, a trace
//! for each expected violation, and the report with its pictures.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use clap::Args;
use overtake_checker::expected::{Entry, Manifest, expected_finding};
use overtake_checker::finding::stored::{Replayed, replay_stored};
use overtake_checker::finding::trace::slug;
use overtake_checker::output::escape;
use overtake_checker::output::files::read_generated;
use overtake_checker::{Finding, Scenario, Trace};
use overtake_threads::checker::{Limits, search, shrink};
use serde_json::{Value, json};

use overtake_checker::story::Timeline;

use super::exit::{Exit, Failure, Outcome};
use super::run_all::run;
use super::screen::{self, BAD, counted, say, styled};
use super::search_flags::Search;
use super::{CommandLine, files, interrupts};
use crate::report::render;

/// What to do with the generated files.
#[derive(Debug, Args)]
#[group(required = true, multiple = false, args = ["write", "check"])]
pub(super) struct Snapshots {
    #[command(flatten)]
    task: Task,
}

/// What to do with one kind of generated file. Without `--write` or `--check` it is printed.
#[derive(Debug, Args)]
pub(super) struct OnePart {
    #[command(flatten)]
    task: Task,
    /// Path of the file or folder
    #[arg(long, value_name = "PATH")]
    path: Option<PathBuf>,
}

#[derive(Debug, Args)]
struct Task {
    /// Write the files
    #[arg(long, conflicts_with = "check")]
    write: bool,
    /// Compare the committed files with a fresh run
    #[arg(long)]
    check: bool,
    /// Number of threads [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    threads: Option<u16>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// A kind of generated file.
#[derive(Clone, Copy)]
pub(super) enum Part {
    Expected,
    Corpus,
    Report,
}

/// The paths of the requested parts.
#[derive(Default)]
struct Places<'a> {
    expected: Option<&'a Path>,
    corpus: Option<&'a Path>,
    report: Option<&'a Path>,
}

/// The output of one run: texts by path, and a message for each unexpected verdict.
#[derive(Default)]
struct Fresh {
    expected: Manifest,
    traces: BTreeMap<PathBuf, String>,
    /// The report and its pictures.
    pages: BTreeMap<PathBuf, String>,
    wrong: Vec<String>,
}

pub(super) fn snapshots(line: &CommandLine, args: &Snapshots) -> Outcome {
    let places = Places { expected: Some(&line.expected), corpus: Some(&line.corpus), report: line.report.as_deref() };
    generate(line, &places, &args.task)
}

/// `manifest`, `corpus` and `report`.
pub(super) fn one_part(line: &CommandLine, part: Part, args: &OnePart) -> Outcome {
    let (mut places, path) = (Places::default(), args.path.as_deref());
    match part {
        Part::Expected => places.expected = path.or(Some(&line.expected)),
        Part::Corpus => places.corpus = path.or(Some(&line.corpus)),
        Part::Report => places.report = path.or(line.report.as_deref()).or(Some(Path::new("REPORT.md"))),
    }
    generate(line, &places, &args.task)
}

fn generate(line: &CommandLine, places: &Places<'_>, task: &Task) -> Outcome {
    let committed = places.expected.filter(|_| task.check).map(read_expected).transpose()?;
    let mut fresh = fresh(line, places, task)?;
    for why in &fresh.wrong {
        screen::warn(format!("{} {why}", styled(BAD, "error:")));
    }
    let differences = if task.check { differences(&fresh, committed.as_ref()) } else { Vec::new() };
    if task.write {
        write(&mut fresh, places)?;
    }
    let outcome = match fresh.wrong.len() {
        _ if !differences.is_empty() => {
            let sentence = "committed snapshots differ from a fresh run; `snapshots --write` regenerates them";
            Err(Failure::new(Exit::Differs, sentence))
        }
        0 => Ok(Exit::AsExpected),
        n => Err(Failure::new(Exit::Falsified, format!("{n} scenarios are not as expected and were left out"))),
    };
    if task.json {
        let exit = outcome.as_ref().map_or_else(|failure| failure.exit, |exit| *exit);
        say(to_json(&fresh, places, task, &differences, exit))?;
    } else {
        print(&fresh, places, task, &differences)?;
    }
    outcome
}

fn print(fresh: &Fresh, places: &Places<'_>, task: &Task, differences: &[String]) -> Outcome<()> {
    if task.check && differences.is_empty() {
        say("all snapshots match a fresh run")
    } else if task.check {
        differences.iter().try_for_each(say)
    } else if task.write {
        fresh.pages.keys().try_for_each(|path| say(format!("wrote {}", path.display())))?;
        let traces = counted(fresh.traces.len(), "trace");
        places.corpus.map_or(Ok(()), |corpus| say(format!("wrote {traces} to {}", corpus.display())))
    } else {
        places.expected.map_or(Ok(()), |_| say(fresh.expected.to_string().trim_end()))?;
        places.report.map_or(Ok(()), |report| say(fresh.pages[report].trim_end()))?;
        fresh.traces.iter().try_for_each(|(path, text)| say(format!("# {}\n{text}", path.display())))
    }
}

fn to_json(fresh: &Fresh, places: &Places<'_>, task: &Task, differences: &[String], exit: Exit) -> Value {
    let mut json = json!({ "unexpected": fresh.wrong, "exit": exit as u8 });
    if task.check {
        json["differences"] = differences.into();
    } else if task.write {
        json["written"] = fresh.pages.keys().chain(fresh.traces.keys()).map(|path| path.to_string_lossy()).collect();
    } else if let Some(report) = places.report {
        json["report"] = fresh.pages[report].as_str().into();
    } else if places.expected.is_some() {
        json["scenarios"] = fresh.expected.entries.iter().map(entry_to_json).collect();
    } else {
        let trace = |(path, text): (&PathBuf, _)| json!({ "file": path.to_string_lossy(), "text": text });
        json["traces"] = fresh.traces.iter().map(trace).collect();
    }
    json
}

fn entry_to_json(entry: &Entry) -> Value {
    json!({
        "name": entry.name,
        "bounds": entry.bounds,
        "expected": entry.expected,
        "states": entry.states,
        "transitions": entry.transitions,
        "depth": entry.depth,
    })
}

fn differs((path, text): &(&PathBuf, &String)) -> bool {
    fs::read_to_string(path).ok().as_ref() != Some(text)
}

fn differences(fresh: &Fresh, committed: Option<&Manifest>) -> Vec<String> {
    let mut differences = committed.map(|committed| committed.differences(&fresh.expected)).unwrap_or_default();
    let others = fresh.traces.iter().chain(&fresh.pages).filter(differs);
    differences.extend(others.map(|(path, _)| format!("{} is missing or differs", path.display())));
    differences
}

/// Writes the files, and adds the manifest to `fresh.pages`.
fn write(fresh: &mut Fresh, places: &Places<'_>) -> Outcome<()> {
    for (path, text) in fresh.traces.iter().filter(differs).filter(|(path, _)| path.exists()) {
        if !is_snapshot(path, text) {
            let sentence = format!(
                "refusing to overwrite {}, which was edited or is another finding\n  \
                 help: rename it to keep it, or delete it; nothing was written",
                path.display()
            );
            return Err(Failure::new(Exit::CannotWrite, sentence));
        }
    }
    if let Some(path) = places.expected {
        let expected = match read_expected(path) {
            Ok(earlier) => fresh.expected.clone().with_counts_of(&earlier),
            Err(_) => fresh.expected.clone(),
        };
        fresh.pages.insert(path.into(), expected.to_string());
    }
    fresh.pages.iter().try_for_each(|(path, text)| files::write(path, text))?;
    fresh.traces.iter().try_for_each(|(path, text)| files::replace(path, text))
}

/// Whether the file is an earlier snapshot of the fresh trace, and not one that a user edited or kept from a hunt.
fn is_snapshot(path: &Path, fresh: &str) -> bool {
    // A check records only its bounds on time in that line.
    let is_of_check = |trace: &Trace| trace.found_by.is_empty() || trace.found_by.starts_with("check --clients ");
    let origin = |trace: Trace| (slug(&trace.scenario), is_of_check(&trace));
    read_generated(path).is_some_and(|stored| Some(origin(stored)) == fresh.parse().ok().map(origin))
}

/// The committed trace, if it is another shortest counterexample that replays word for word. Which of several a search
/// finds first can depend on the build.
fn equally_short(scenario: &Scenario, file: &Path, fresh: &Trace) -> Option<String> {
    let stored = read_generated(file).filter(|stored| stored != fresh)?;
    let Trace { title, because, steps, .. } = stored.clone();
    if steps.len() != fresh.steps.len() || stored != (Trace { title, because, steps, ..fresh.clone() }) {
        return None;
    }
    let replay = replay_stored(std::slice::from_ref(scenario), &stored).ok()?;
    (matches!(replay.outcome, Replayed::Violates(_)) && replay.trace == stored).then(|| stored.to_string())
}

/// The report on a crate's own scenarios.
fn table(expected: &Manifest) -> String {
    let row = |entry: &Entry| {
        let cells = [&entry.name, &entry.bounds, &entry.expected].map(|cell| escape::markdown(cell));
        format!("| {} |\n", cells.join(" | "))
    };
    let rows: String = expected.entries.iter().map(row).collect();
    format!("# Report\n\n| scenario | bounds | verdict |\n|---|---|---|\n{rows}")
}

/// The timelines that the docs show: the file, the scenario and the title.
pub(super) const PICTURES: [(&str, &str, &str); 4] = [
    ("late-write.svg", "a write without a token", "An expired lock holder overwrites the new holder's data"),
    ("herd.svg", "watches the parent", "One release wakes all waiters"),
    ("lost-key.svg", "group by plain SET", "Three clients add a key to a group, and one is lost"),
    ("lost-update.svg", "find, add one, replace", "Two clients raise the same amount, and it is raised once"),
];

fn read_expected(path: &Path) -> Outcome<Manifest> {
    let malformed = |why| Failure::bad_input(format!("{}: {why}; `snapshots --write` regenerates it", path.display()));
    files::read(path)?.parse().map_err(malformed)
}

fn fresh(line: &CommandLine, places: &Places<'_>, task: &Task) -> Outcome<Fresh> {
    let options = Search::with_threads(task.threads).options();
    interrupts(&options.limits.stop);
    let file = |name: &str| places.corpus.map(|corpus| corpus.join(format!("{}.trace", slug(name))));
    let has_pictures = line.report.is_some() && places.report == line.report.as_deref();
    let mut fresh = Fresh::default();
    let mut entries: Vec<Option<Entry>> = line.scenarios.iter().map(|_| None).collect();
    run(&line.scenarios, &options, &line.sizes(), |place, outcome| {
        let scenario = &line.scenarios[place];
        let made = outcome.and_then(|checked| {
            let entry = Entry::of(scenario, &checked)?;
            let finding = expected_finding(scenario, &checked);
            let picture = PICTURES.iter().find(|(_, of, _)| has_pictures && *of == scenario.name());
            let picture = finding.zip(picture).map(|(finding, (file, _, title))| {
                let mut drawn = Timeline::new(&checked.world, &finding.taken, finding.cycle, &finding.because);
                drawn.title = (*title).into();
                let repair = line.scenarios.iter().find(|other| Some(other.name()) == scenario.repair());
                drawn.repair = repair.map(|repair| format!("{} (proved: {})", repair.description(), repair.name()));
                (PathBuf::from("docs/pictures").join(file), drawn.svg())
            });
            let trace = |finding: &Finding| {
                let kept = file(scenario.name()).and_then(|file| equally_short(scenario, &file, &finding.trace));
                kept.unwrap_or_else(|| finding.trace.to_string())
            };
            Ok((entry, finding.map(trace), picture))
        });
        match made {
            Ok((entry, trace, picture)) => {
                entries[place] = Some(entry);
                fresh.traces.extend(file(scenario.name()).zip(trace));
                fresh.pages.extend(picture);
            }
            Err(why) => fresh.wrong.push(why),
        }
    });
    if options.limits.stop.load(Ordering::Relaxed) {
        return Err(Failure::new(Exit::Interrupted, "interrupted; nothing was written"));
    }
    fresh.expected.entries = entries.into_iter().flatten().collect();
    for program in &line.threads {
        let outcome = search(program, program.engine(), &Limits::default());
        match outcome.entry(program) {
            Ok(entry) => fresh.expected.entries.push(entry),
            Err(why) => fresh.wrong.push(why),
        }
        if let Some((file, trace)) = file(program.name()).zip(outcome.trace()) {
            let small = shrink(program, trace, &Limits::default()).trace;
            fresh.traces.insert(file, small.to_string());
        }
    }
    if let Some(report) = places.report {
        let text = match line.report {
            Some(_) => render(&line.scenarios).map_err(Failure::bad_input)?,
            None => table(&fresh.expected),
        };
        fresh.pages.insert(report.into(), text);
    }
    Ok(fresh)
}
