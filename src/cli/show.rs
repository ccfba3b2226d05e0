//! `check --show`: the shortest trace that satisfies a `sometimes` property.

use overtake_checker::story::Timeline;
use overtake_checker::{Finding, Options, Scenario, Verdict};
use overtake_sim::world::World;
use serde_json::json;

use super::args::Output;
use super::bounds::Bounds;
use super::check::watched;
use super::counterexample::explain;
use super::exit::{Exit, Failure, Outcome};
use super::screen::{self, STRONG, paragraph, quoted, say, styled};
use super::search_flags::Search;
use super::{CommandLine, interrupts, junit};

pub(super) fn show(
    line: &CommandLine,
    names: &[String],
    what: &str,
    bounds: &Bounds,
    search: &Search,
    output: &Output,
) -> Outcome {
    let options = search.options();
    interrupts(&options.limits.stop);
    let (mut shown, mut cases) = (Vec::new(), Vec::new());
    for name in names {
        let scenario = bounds.apply(line.scenario(name)?)?;
        let (world, runs) = find(&scenario, what, search, &options)?;
        cases.push(junit::case(scenario.subject_name(), scenario.name(), Exit::AsExpected, what));
        if output.json {
            let steps = runs.iter().map(|run| run.trace.all_steps());
            shown.extend(steps.map(|steps| json!({ "name": scenario.name(), "property": what, "steps": steps })));
        } else {
            print(&scenario, what, &world, &runs, output.is_verbose())?;
        }
    }
    if output.json {
        say(json!({ "scenarios": shown, "exit": 0 }))?;
    }
    junit::write(output.junit.as_deref(), "check", cases)?;
    Ok(Exit::AsExpected)
}

fn find(scenario: &Scenario, what: &str, search: &Search, options: &Options) -> Outcome<(World, Vec<Finding>)> {
    let Some(shown) = scenario.showing(what) else {
        let seen = scenario.all_properties().iter().filter(|property| property.is_sometimes());
        let seen: Vec<String> = seen.map(|property| quoted(property.name)).collect();
        let seen = if seen.is_empty() { "none".into() } else { seen.join(", ") };
        return Err(Failure::bad_input(format!(
            "{:?} has no `sometimes` property {what:?}; it has {seen}",
            scenario.name()
        )));
    };
    let checked =
        watched(&shown, search, options).map_err(|why| Failure::bad_input(format!("{}: {why}", scenario.name())))?;
    let Verdict::Falsified(runs) = &checked.verdict else {
        let why = checked.verdict.why().unwrap_or("it never happens within these bounds");
        return Err(Failure::new(Exit::Inconclusive, format!("{:?} does not show {what:?}: {why}", scenario.name())));
    };
    Ok((checked.world, runs.clone()))
}

fn print(scenario: &Scenario, what: &str, world: &World, runs: &[Finding], verbose: bool) -> Outcome<()> {
    say(format!("{}: {what}", styled(STRONG, scenario.name())))?;
    paragraph(2, scenario.description())?;
    for run in runs {
        say("")?;
        let timeline = Timeline::new(world, &run.taken, run.cycle, what).text(screen::width() - 2);
        let timeline = timeline.replace("✗ the violation", "✓ the goal").replace('✗', "✓");
        screen::drawing(&timeline)?;
        if verbose {
            say("")?;
            explain(world, &run.taken, run.cycle)?;
        }
    }
    Ok(())
}
