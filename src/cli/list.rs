//! `list`: lists the scenarios.

use std::io::IsTerminal;

use overtake_models::{Expected, Scenario};
use overtake_threads::checker::Program;
use serde_json::{Value, json};

use super::exit::{Exit, Failure, Outcome};
use super::scenario_source::SOURCE;
use super::screen::{BUG, FAINT, GOOD, STRONG, paragraph, say, styled};
use super::{CommandLine, threads};

pub(super) fn list(line: &CommandLine, part: Option<&str>, json: bool) -> Outcome {
    let part = part.unwrap_or_default().to_lowercase();
    let wanted = |s: &&Scenario| [s.name(), s.description(), s.link()].iter().any(|t| t.to_lowercase().contains(&part));
    let scenarios: Vec<&Scenario> = line.scenarios.iter().filter(wanted).collect();
    let programs: Vec<&Program> = line.threads.iter().filter(|p| p.name().to_lowercase().contains(&part)).collect();
    if scenarios.is_empty() && programs.is_empty() && !part.is_empty() {
        return Err(Failure::bad_input(format!(
            "no scenario has {part:?} in its name, description or source; `list` alone shows all of them"
        )));
    }
    print(&scenarios, &programs, json)
}

/// Lists these scenarios and threaded programs.
pub(super) fn print(scenarios: &[&Scenario], programs: &[&Program], json: bool) -> Outcome {
    if json {
        let told: Vec<Value> = scenarios.iter().map(|s| told(s)).collect();
        let programs: Vec<Value> = programs.iter().map(|p| threads::described(p)).collect();
        say(json!({ "scenarios": told, "threads": programs, "exit": 0 }))?;
        return Ok(Exit::AsExpected);
    }
    let tell = |name: &str, bounds: &str, expected: &Expected, about: &str| {
        let style = if *expected == Expected::Proved { GOOD } else { BUG };
        let holds = SOURCE.get().is_in_file() && *expected == Expected::Proved;
        let expected = if holds { "holds".into() } else { expected.to_string() };
        let bounds = styled(FAINT, format!("({bounds})"));
        let head = format!("{}  {} {bounds}", styled(STRONG, name), styled(style, expected));
        match std::io::stdout().is_terminal() {
            true => say(head).and_then(|()| paragraph(4, about)),
            // A line each, for other programs.
            false => say(format!("{head}  {about}")),
        }
    };
    scenarios.iter().try_for_each(|s| tell(s.name(), &s.bounds(), s.expected(), s.description()))?;
    programs.iter().try_for_each(|p| tell(p.name(), "threads", p.expected(), p.description()))?;
    Ok(Exit::AsExpected)
}

fn told(scenario: &Scenario) -> Value {
    json!({
        "name": scenario.name(),
        "bounds": scenario.bounds(),
        "expected": scenario.expected().to_string(),
        "about": scenario.description(),
        "source": scenario.link(),
        "fixed_by": scenario.repair(),
        "properties": scenario.all_properties().iter().map(|p| p.name).collect::<Vec<_>>(),
    })
}
