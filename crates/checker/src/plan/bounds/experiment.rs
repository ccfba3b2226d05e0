//! The checker's side of `bench/bounds`, which halves and doubles bounds without a rebuild.
//!
//! If [`VARIABLE`] names a folder, a process reads the factors from `factors.json` in it, writes all tables to
//! `bounds.json`, and appends the outcome of each check to `checks.jsonl`.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

use overtake_platform::bound::{self, Entry, Factor};
use serde_json::{Value, json};

use super::all;
use crate::plan::log::LogEntry;
use crate::{Checked, Scenario, Verdict};

const VARIABLE: &str = "OVERTAKE_BOUNDS_EXPERIMENT";

/// Starts the experiment, if there is one. This must precede the first read of a bound.
pub(crate) fn start() {
    if bound::has_experiment_started() {
        return;
    }
    in_folder(|folder| {
        let factors = parse_factors(&fs::read_to_string(folder.join("factors.json"))?)?;
        bound::start_experiment(all().map(|entry| (entry.name, factors.get(entry.name).copied())));
        Ok(fs::write(folder.join("bounds.json"), all().map(describe).collect::<Value>().to_string())?)
    });
}

/// Reports the result of a check to the experiment, if there is one. `None` stands for an error.
pub(crate) fn report(scenario: &Scenario, checked: Option<&Checked>) {
    in_folder(|folder| {
        let mut line = checked.map_or_else(|| json!({ "verdict": "error" }), summary);
        line["scenario"] = scenario.name().into();
        line["consulted"] = bound::consulted().collect();
        let mut log = File::options().create(true).append(true).open(folder.join("checks.jsonl"))?;
        Ok(log.write_all(format!("{line}\n").as_bytes())?)
    });
}

/// Panics on an error, because an experiment that went on would report that nothing has changed.
fn in_folder(action: impl FnOnce(&Path) -> Result<(), Box<dyn Error>>) {
    if let Some(folder) = std::env::var_os(VARIABLE)
        && let Err(error) = action(Path::new(&folder))
    {
        panic!("cannot run the experiment of {VARIABLE}={}: {error}", folder.display());
    }
}

fn parse_factors(text: &str) -> Result<BTreeMap<String, Factor>, Box<dyn Error>> {
    let mut factors = BTreeMap::new();
    for (name, factor) in serde_json::from_str::<BTreeMap<String, String>>(text)? {
        if all().all(|entry| entry.name != name) {
            return Err(format!("no bound is named {name}").into());
        }
        let factor = match factor.as_str() {
            "half" => Factor::Half,
            "double" => Factor::Double,
            _ => return Err(format!("the factor of {name} is {factor:?}, not \"half\" or \"double\"").into()),
        };
        factors.insert(name, factor);
    }
    Ok(factors)
}

fn describe(entry: &Entry) -> Value {
    let Entry { subject, name, value, reason } = entry;
    json!({ "subject": subject, "name": name, "value": format!("{value:?}"), "reason": reason })
}

/// What a user is told and what that has cost, in deterministic units. A refactoring must keep all of it.
fn summary(checked: &Checked) -> Value {
    let findings = if let Verdict::Falsified(findings) = &checked.verdict { &findings[..] } else { &[] };
    let violated: Vec<&str> = findings.iter().map(|finding| finding.property).collect();
    let warnings: Vec<&str> = checked.warnings().iter().chain(checked.notices()).map(|it| it.property).collect();
    let steps: usize = findings.iter().map(|finding| finding.taken.len()).sum();
    let describe =
        |it: &LogEntry| json!([it.nesting, it.stage, it.bounds, it.budget.map(|it| it.amount), it.outcome, it.cost]);
    json!({
        "log": checked.log().iter().map(describe).collect::<Value>(),
        "verdict": [checked.word(), violated, warnings],
        "bounds": checked.coverage.as_ref().map(|coverage| coverage.lines()),
        "cost": [checked.seen.states, checked.world.automaton().observed(), checked.program_runs, steps],
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factors_must_name_a_bound_and_a_direction() {
        let factors = parse_factors(r#"{"depth": "half", "DEFAULT_PAUSE": "double"}"#).unwrap();
        assert_eq!((factors["depth"], factors["DEFAULT_PAUSE"]), (Factor::Half, Factor::Double));
        let error = |text| parse_factors(text).unwrap_err().to_string();
        assert_eq!(error(r#"{"dept": "half"}"#), "no bound is named dept");
        assert_eq!(error(r#"{"depth": "third"}"#), r#"the factor of depth is "third", not "half" or "double""#);
    }
}
