//! `check`: checks scenarios and explains each result.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use overtake_checker::expected::check_for_expected;
use overtake_checker::property::no_program_panics;
use overtake_checker::{Checked, Expected, Options, Property, Scenario, Verdict, check as check_now};
use serde_json::{Value, json};

use super::args::Output;
use super::bounds::Bounds;
use super::counterexample::{Counterexample, by_the_same_steps};
use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::result::ScenarioResult;
use super::scenario_source::has_commands;
use super::screen::{self, counted, field, grouped, odds, paragraph, quoted, say};
use super::search_flags::Search;
use super::units::{size_text, time_text};
use super::{CommandLine, annotations, files, interrupts, junit, plan_log, verdict, warnings};
use overtake_checker::check::guarded;

/// What a pass must meet besides its scenario.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub(super) struct Demands {
    /// For production code, accept only an exhaustive proof, with no run cut short and no choice left out
    #[arg(long, conflicts_with = "show")]
    strict: bool,
    /// Exit with 1 if a pass has a warning
    #[arg(long, conflicts_with = "show")]
    deny_warnings: bool,
    /// Exit with 1 if a pass has a notice
    #[arg(long, conflicts_with = "show")]
    deny_notices: bool,
    /// Accept a check in which no client changes any data
    #[arg(long, conflicts_with = "show")]
    read_only: bool,
}

impl Demands {
    fn apply(self, scenario: Scenario) -> Scenario {
        let scenario = if self.strict { scenario.strict() } else { scenario };
        let scenario = if self.deny_warnings { scenario.deny_warnings() } else { scenario };
        let scenario = if self.deny_notices { scenario.deny_notices() } else { scenario };
        if self.read_only { scenario.read_only() } else { scenario }
    }

    fn typed(self) -> Vec<String> {
        let flags = [
            (self.strict, "--strict"),
            (self.deny_warnings, "--deny-warnings"),
            (self.deny_notices, "--deny-notices"),
            (self.read_only, "--read-only"),
        ];
        flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| flag.into()).collect()
    }
}

/// How the checks have ended.
pub(super) struct Report {
    pub exit: Exit,
    has_saved_warnings: bool,
}

impl Report {
    /// Whether the user may want to replay a trace or to go on with the scenario.
    pub fn needs_definition(&self) -> bool {
        self.has_saved_warnings || matches!(self.exit, Exit::Falsified | Exit::Inconclusive)
    }
}

/// Where `run` keeps its scenario.
#[derive(Debug)]
#[cfg_attr(not(feature = "process"), allow(dead_code, reason = "only `run` has one"))]
pub(super) struct DefinitionFile {
    pub path: String,
    /// Otherwise it is written only if the report [needs it](Report::needs_definition).
    pub is_saved: bool,
}

pub(super) fn check(
    line: &CommandLine,
    names: &[String],
    demands: Demands,
    bounds: &Bounds,
    search: &Search,
    output: &Output,
    json_to: Option<&Path>,
) -> Outcome<Report> {
    // A check that is killed must not leave the result of an earlier one.
    json_to.into_iter().try_for_each(|path| files::write(path, ""))?;
    let mut wanted = Vec::new();
    for name in names {
        let own = line.scenario(name)?;
        wanted.push((own, demands.apply(bounds.apply(own)?)));
    }
    if output.shows_plan() {
        plan_log::print(names.len() > 1);
    }
    let options = search.options();
    interrupts(&options.limits.stop);
    let mut exit = Exit::AsExpected;
    let mut told: Vec<Value> = Vec::new();
    let mut cases = Vec::new();
    let (mut failure, mut has_saved_warnings) = (None, false);
    for (at, (own, scenario)) in wanted.iter().enumerate() {
        let options = options_for(scenario, search, &options);
        if !output.json && at > 0 {
            say("")?;
        }
        let reproduce =
            [vec![line.command_for("check", scenario, bounds)], demands.typed(), search.typed()].concat().join(" ");
        let reproduce = line.reproduce.clone().unwrap_or(reproduce);
        let checked = match watched(scenario, search, &options) {
            Ok(checked) => checked,
            Err(why) => {
                let error = Failure::bad_input(format!("{}: {why}", scenario.name()));
                failure = Some(error.or_interrupted(&options.limits.stop));
                let result = ScenarioResult::impossible(scenario, why);
                cases.push(result.case(&line.program, scenario.subject_name(), result.verdict_exit));
                told.push(result.json());
                break;
            }
        };
        let interrupted = options.limits.stop.load(Ordering::Relaxed);
        let mut result = ScenarioResult::judged(scenario, own, &checked, interrupted);
        failure = failure.or(result.save(&output.out).err());
        has_saved_warnings |= result.warnings.iter().any(|warning| warning.file.is_some());
        annotations::of_warnings(&result);
        exit = exit.worse(result.verdict_exit);
        cases.push(result.case(&line.program, scenario.subject_name(), result.verdict_exit));
        let mut value = result.json();
        value["reproduce"] = reproduce.clone().into();
        told.push(value);
        if output.json {
            annotations::of_findings(scenario, &checked);
        } else {
            verdict::lead(&result, scenario.description())?;
            if matches!(checked.verdict, Verdict::Proved) {
                held(scenario, &checked)?;
                verdict::tested(&result.tested)?;
                warnings::print(line, &result)?;
            }
            verdict::details(&result, output.is_verbose())?;
            if output.is_verbose() && !scenario.link().is_empty() {
                field("source", scenario.link())?;
            }
            hint(line, scenario, bounds, &checked)?;
            if let Verdict::Falsified(findings) = &checked.verdict {
                if findings.len() > 1 {
                    say("")?;
                    paragraph(2, &format!("{} properties are violated.", findings.len()))?;
                }
                for (at, found) in findings.iter().enumerate() {
                    let is_told = at > 0 && findings[at - 1].trace.all_steps() == found.trace.all_steps();
                    if is_told {
                        by_the_same_steps(found)?;
                    } else {
                        let counterexample = Counterexample::of(scenario, &checked.world, found);
                        counterexample.annotate(scenario.name());
                        counterexample.print(Some(found.property), output.is_verbose())?;
                    }
                    checked.help(found.property).into_iter().try_for_each(|help| field("help", help))?;
                    // A finding is reported even if it could not be saved.
                    if let Some(file) = result.findings[at].file.as_deref().filter(|_| !is_told) {
                        kept(line, scenario, file)?;
                    }
                }
            }
            if output.is_verbose() {
                parameters(scenario, &options)?;
                numbers(&result)?;
            }
            field("reproduce", &reproduce)?;
        }
        if interrupted {
            if at + 1 < wanted.len() {
                // The remaining scenarios have no verdict.
                exit = exit.worse(Exit::Interrupted);
            }
            break;
        }
    }
    let exit = failure.as_ref().map_or(exit, |failure| failure.exit);
    let report = Report { exit, has_saved_warnings };
    let mut all = json!({
        "scenarios": told,
        "not_run": wanted.len() - told.len(),
        "exit": exit as u8,
    });
    if let Some(DefinitionFile { path, is_saved }) = &line.definition {
        all["config"] = json!((*is_saved || failure.is_none() && report.needs_definition()).then_some(path));
    }
    json_to.into_iter().try_for_each(|path| files::write(path, &format!("{all}\n")))?;
    if output.json {
        say(all)?;
    }
    let not_run =
        wanted[cases.len()..].iter().map(|(_, scenario)| junit::not_run(scenario.subject_name(), scenario.name()));
    cases.extend(not_run.collect::<Vec<_>>());
    junit::write(output.junit.as_deref(), "check", cases)?;
    failure.map_or(Ok(report), Err)
}

/// A scenario with an expected violation is searched by one thread by default, so that the result is deterministic.
fn options_for(scenario: &Scenario, search: &Search, options: &Options) -> Options {
    let mut options = options.clone();
    options.limits.progress = Arc::default();
    if search.threads.is_none() && *scenario.expected() != Expected::Proved {
        options.limits.threads = 1;
    }
    options
}

pub(super) fn watched(scenario: &Scenario, search: &Search, options: &Options) -> Result<Checked, String> {
    let watcher = Watcher::new(1);
    watcher.started(0, scenario.name(), &options.limits.progress);
    guarded(|| match search.threads {
        Some(_) => check_now(scenario, options),
        None => check_for_expected(scenario, options),
    })
}

/// The properties to show. A command cannot panic, but only fail.
fn properties(scenario: &Scenario) -> impl Iterator<Item = &Property> {
    let hidden = has_commands(scenario).then(|| no_program_panics().name);
    scenario.all_properties().iter().filter(move |property| Some(property.name) != hidden)
}

/// Prints the properties that hold, the goals that were reached, and the properties that no run has tested.
fn held(scenario: &Scenario, checked: &Checked) -> Outcome<()> {
    let untested = checked.coverage.as_ref().map_or(&[][..], |coverage| &coverage.untested);
    let tested = |is_goal: bool| {
        let stated = properties(scenario).filter(|it| it.is_sometimes() == is_goal).map(|it| it.name);
        let implied = checked.tested().implied.iter().copied().filter(|_| !is_goal);
        stated.chain(implied).filter(|name| !untested.contains(name)).collect::<Vec<_>>().join("; ")
    };
    field("holds", tested(false))?;
    let seen = tested(true);
    if !seen.is_empty() {
        field("seen", seen)?;
    }
    if untested.is_empty() { Ok(()) } else { field("not tested", untested.join("; ")) }
}

/// Prints the properties and the search options.
fn parameters(scenario: &Scenario, options: &Options) -> Outcome<()> {
    let names: Vec<&str> = properties(scenario).map(|p| p.name).collect();
    field("properties", names.join(", "))?;
    let limits = &options.limits;
    let mut search = vec![counted(limits.threads, "thread")];
    search.push(format!("at most {}", size_text(limits.memory)));
    search.extend(limits.time.map(|time| format!("at most {}", time_text(time))));
    field("search", search.join(", "))?;
    let on = options.reductions;
    let all = [(on.symmetry, "symmetry"), (on.renumber, "renumbering"), (on.deliver_first, "partial order")];
    let used: Vec<&str> = all.into_iter().filter_map(|(is_on, name)| is_on.then_some(name)).collect();
    field("reductions", if used.is_empty() { "none".into() } else { used.join(", ") })
}

/// Prints the statistics of the search.
fn numbers(result: &ScenarioResult) -> Outcome<()> {
    let depth = if result.seen.depth > 0 { format!(", depth {}", result.seen.depth) } else { String::new() };
    let transitions = grouped(result.seen.transitions);
    let states = grouped(result.seen.states);
    field("states", format!("{states}, {transitions} steps between them{depth}"))?;
    field("time", screen::seconds(result.seen.time))?;
    field("memory", format!("{} for visited states and frontier", screen::bytes(result.seen.bytes)))?;
    let each = result.run_time / result.program_runs.clamp(1, u32::MAX.into()) as u32;
    field(
        "programs",
        format!("run {} times, {:.3} ms each", grouped(result.program_runs as usize), 1e3 * each.as_secs_f64()),
    )?;
    field("collision", format!("probability of a hash collision: {}", odds(result.collision_odds)))
}

/// The number of states above which `hunt` is suggested.
const GROWN: usize = 100_000;

/// Suggests `hunt` after a large search that was not a proof.
fn hint(line: &CommandLine, scenario: &Scenario, bounds: &Bounds, checked: &Checked) -> Outcome<()> {
    let proved = matches!(checked.verdict, Verdict::Proved | Verdict::NotCheckable(_));
    if proved || checked.seen.states < GROWN {
        return Ok(());
    }
    let grown = grouped(GROWN);
    paragraph(2, &format!("This took more than {grown} states. Random runs often find a violation sooner."))?;
    field("hunt", line.command_for("hunt", scenario, bounds))
}

/// Prints the commands that check the fix, and that replay and explore the trace.
fn kept(line: &CommandLine, scenario: &Scenario, file: &str) -> Outcome<()> {
    let file = quoted(file);
    if let Some(repair) = scenario.repair() {
        // If no change to the program helps, the other scenario only has fewer faults.
        let name = if scenario.only_bounds_help() { "holds in" } else { "fix" };
        field(name, format!("{} check {}", line.program, quoted(repair)))?;
    }
    field("replay", format!("{} replay {file}", line.program))?;
    field("explore", format!("{} explore {file}", line.program))
}
