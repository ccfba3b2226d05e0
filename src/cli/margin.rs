//! `margin`: the shortest pause, `work()` step and clock skew that break a scenario.

use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::Args;
use overtake_checker::check::guarded;
use overtake_checker::margin::{Dimension, Margin, Probe, margins};
use serde_json::{Value, json};

use super::bounds::Bounds;
use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::result::{ScenarioResult, coverage_json};
use super::screen::{BAD, BUG, GOOD, STRONG, field, paragraph, quoted, say, styled};
use super::search_flags::Search;
use super::units::time;
use super::{CommandLine, counterexample, interrupts};

const TIME_HELP: &str = "Time limit for all searches together; prints the lengths decided by then [default: none]";

/// The arguments of `margin`.
#[derive(Debug, Args)]
#[command(mut_arg("time", |time| time.help(TIME_HELP)))]
pub(super) struct Measuring {
    /// Name of a scenario; any unique substring will do
    name: String,
    /// Exit with 1 unless nothing is found with a pause of this length
    #[arg(long, value_name = "TIME", value_parser = time)]
    at_least: Option<Duration>,
    /// Folder for traces of counterexamples
    #[arg(long, value_name = "DIR", default_value = "findings")]
    out: std::path::PathBuf,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    bounds: Bounds,
    #[command(flatten)]
    search: Search,
}

pub(super) fn margin(line: &CommandLine, args: &Measuring) -> Outcome {
    let own = line.scenario(&args.name)?;
    let mut scenario = args.bounds.apply(own)?;
    if let Some(least) =
        args.at_least.filter(|least| scenario.has_clock() && *least > Dimension::Pause.limit(&scenario))
    {
        scenario = scenario.longest_pause(least);
    }
    let options = args.search.options();
    interrupts(&options.limits.stop);
    let watcher = Watcher::new(1);
    watcher.started(0, scenario.name(), &options.limits.progress);
    let found = guarded(|| margins(&scenario, &options));
    let found = found.map_err(|why| Failure::bad_input(format!("{}: {why}", scenario.name())))?;
    drop(watcher);

    let all = [&found.pause, &found.work, &found.skew];
    let survives = |least: Duration| found.pause.survived.as_ref().is_some_and(|probe| probe.length >= least);
    let exit = match args.at_least {
        _ if options.limits.stop.load(Ordering::Relaxed) => Exit::Interrupted,
        Some(least) if found.pause.broken.as_ref().is_some_and(|probe| probe.length <= least) => Exit::Falsified,
        Some(least) if survives(least) => Exit::AsExpected,
        _ if all.iter().any(|margin| margin.undecided.is_some()) => Exit::Inconclusive,
        _ => Exit::AsExpected,
    };
    let mut files = Vec::new();
    for margin in all {
        let save = |probe: &Probe| {
            let mut result = ScenarioResult::judged(&probe.scenario, own, &probe.checked, false);
            result.save(&args.out).map(|()| result.findings.swap_remove(0).file)
        };
        files.push(margin.broken.as_ref().map(save).transpose()?.flatten());
    }
    if args.json {
        let mut value = json!({ "name": scenario.name(), "exit": exit as u8 });
        all.iter().zip(files).for_each(|(margin, file)| value[margin.dimension.name()] = to_json(margin, file));
        return say(value).map(|()| exit);
    }
    say(styled(STRONG, scenario.name()))?;
    for margin in all {
        let style = match (&margin.undecided, &margin.broken) {
            (Some(_), _) => BAD,
            (_, Some(_)) => BUG,
            _ => GOOD,
        };
        field(margin.dimension.name(), styled(style, margin.to_string()))?;
    }
    all.iter().zip(files).try_for_each(|(margin, file)| details(line, margin, file))?;
    Ok(exit)
}

/// The bounds of the pass at the lower end, and the counterexample at the upper end.
fn details(line: &CommandLine, margin: &Margin, file: Option<String>) -> Outcome<()> {
    if margin.survived.is_none() && margin.broken.is_none() {
        return Ok(());
    }
    say("")?;
    paragraph(0, &format!("{}: {margin}", styled(STRONG, margin.dimension.name())))?;
    if let Some(Probe { scenario, checked, .. }) = &margin.survived {
        paragraph(2, &format!("nothing was found for {}", scenario.bounds()))?;
        checked.coverage.iter().flat_map(|it| it.lines()).try_for_each(|it| paragraph(2, &format!("within: {it}")))?;
        checked.assumptions().iter().try_for_each(|it| paragraph(2, &format!("assumes: {it}")))?;
    }
    let Some((probe, finding)) = margin.broken.as_ref().zip(margin.counterexample()) else { return Ok(()) };
    // A bug that needs no time at all is the same in every dimension.
    if margin.dimension == Dimension::Pause || !probe.length.is_zero() {
        let counterexample = counterexample::Counterexample::of(&probe.scenario, &probe.checked.world, finding);
        counterexample.print(Some(finding.property), false)?;
    }
    file.map_or(Ok(()), |file| field("replay", format!("{} replay {}", line.program, quoted(&file))))
}

/// The keys are part of the interface.
fn to_json(margin: &Margin, file: Option<String>) -> Value {
    let seconds = |probe: &Option<Probe>| probe.as_ref().map(|probe| probe.length.as_secs_f64());
    let passed = margin.survived.as_ref().map(|probe| &probe.checked);
    let assumptions = passed.iter().flat_map(|it| it.assumptions());
    json!({
        "summary": margin.to_string(),
        "survived_seconds": seconds(&margin.survived),
        "broken_seconds": seconds(&margin.broken),
        "undecided_seconds": seconds(&margin.undecided),
        "coverage": passed.and_then(|checked| checked.coverage.as_ref()).map(coverage_json),
        "assumptions": assumptions.map(|it| it.to_string()).collect::<Value>(),
        "property": margin.counterexample().map(|finding| finding.property),
        "file": file,
    })
}
