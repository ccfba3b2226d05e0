//! REPORT.md: what was found, as a page that a person reads.
//!
//! The text is `page.md`. What stands there in double brackets is filled in from the catalogue, whose verdicts the main job has just seen: `[[NAME]]`
//! is a scenario with its verdict, `[[locks]]`, `[[two groups]]`, `[[bugs]]` and `[[crates]]` are tables. The last is
//! `crates.md`, which `tests/checked-crates` prints. `[[postgres]]` is `postgres.md`, which `examples/postgres/levels`
//! prints.

use std::fmt::Write;

use overtake_checker::{Expected, Scenario};
use overtake_models::bugs::{Evidence, known};

const PAGE: &str = include_str!("page.md");
const POSTGRES: &str = include_str!("postgres.md");
const CRATES: &str = include_str!("crates.md");

/// The page.
///
/// # Errors
/// A sentence, when it names a scenario that does not exist.
pub fn render(scenarios: &[Scenario]) -> Result<String, String> {
    let (mut page, mut rest) = (String::new(), PAGE);
    while let Some((before, after)) = rest.split_once("[[") {
        let (name, after) = after.split_once("]]").ok_or("page.md: [[ without ]]")?;
        page += before;
        page += &match name {
            "locks" => matrix(
                scenarios,
                &[
                    "predecessor lock",
                    "parent lock",
                    "Curator mutex",
                    "Curator mutex as shipped",
                    "kazoo lock as shipped",
                ],
            ),
            "two groups" => matrix(
                scenarios,
                &[
                    "two groups, one after the other",
                    "two groups, one record",
                    "two groups, redo from the first",
                    "two groups, intent record",
                    "two groups, ordered leases",
                ],
            ),
            "bugs" => bugs(),
            "postgres" => POSTGRES.trim_end().to_owned(),
            "crates" => CRATES.trim_end().to_owned(),
            name => evidence(scenarios, name)?,
        };
        rest = after;
    }
    Ok(page + rest)
}

fn sign(scenario: &Scenario) -> &'static str {
    if *scenario.expected() == Expected::Proved { "✓" } else { "✗" }
}

/// `✗ a write without a token`: a scenario as the reader finds it with `overtake check`.
fn evidence(scenarios: &[Scenario], name: &str) -> Result<String, String> {
    let scenario = scenarios.iter().find(|scenario| scenario.name() == name);
    let scenario = scenario.ok_or_else(|| format!("page.md names {name:?}, which is no scenario"))?;
    Ok(format!("{} `{name}`", sign(scenario)))
}

/// Rows are programs, columns what befalls them: the scenarios called `ROW` and `ROW, COLUMN`.
fn matrix(scenarios: &[Scenario], rows: &[&str]) -> String {
    let case = |scenario: &Scenario, row: &str| match scenario.name().strip_prefix(row)? {
        "" => Some("no faults".to_owned()),
        rest => rest.strip_prefix(", ").map(str::to_owned),
    };
    let mut columns: Vec<String> = Vec::new();
    for scenario in scenarios {
        if let Some(what) = rows.first().and_then(|row| case(scenario, row))
            && !columns.contains(&what)
        {
            columns.push(what);
        }
    }
    let in_all = |what: &String| {
        let has = |row: &&str| scenarios.iter().any(|scenario| case(scenario, row).as_ref() == Some(what));
        rows.iter().filter(|row| has(row)).count() > 1
    };
    columns.retain(in_all);
    let mut table = format!("| | {} |\n|---|{}\n", columns.join(" | "), ":-:|".repeat(columns.len()));
    for row in rows {
        let cells = columns.iter().map(|what| {
            let scenario = scenarios.iter().find(|scenario| case(scenario, row).as_ref() == Some(what));
            scenario.map_or("", sign)
        });
        let _ = writeln!(table, "| {row} | {} |", cells.collect::<Vec<_>>().join(" | "));
    }
    table.trim_end().to_owned()
}

/// The root causes, by what goes wrong.
fn bugs() -> String {
    let mut bugs: Vec<_> = known().collect();
    bugs.sort_by_key(|bug| (bug.class, std::cmp::Reverse(bug.reports.len())));
    let mut table = "| what goes wrong | root cause | reports |\n|---|---|---|\n".to_owned();
    let mut before = None;
    for bug in bugs {
        let class = if before == Some(bug.class) { String::new() } else { bug.class.to_string() };
        before = Some(bug.class);
        let reports: Vec<&str> = bug.reports.iter().map(|report| report.name).collect();
        let more = match reports.len() {
            0..=3 => String::new(),
            n => format!(" and {} more", n - 2),
        };
        let shown = if reports.len() > 3 { &reports[..2] } else { &reports[..] };
        let elsewhere = match bug.shown_by {
            Evidence::Own(_) => String::new(),
            Evidence::Of(name) => format!(": `{name}`"),
        };
        let _ = writeln!(table, "| {class} | {}{elsewhere} | {}{more} |", bug.root_cause, shown.join(", "));
    }
    table.trim_end().to_owned()
}
