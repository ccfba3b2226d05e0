//! The tables in `REPORT.md`, kept in `src/report/crates.md`. To print them, run `cargo run --manifest-path
//! tests/checked-crates/Cargo.toml -- table`.

mod rows;

use std::fmt::Write;

use overtake::{Expected, Scenario};

use rows::{Column, Gap, ROWS, Row};

const ALREADY_VIOLATED: (&str, &str) = ("(✗)", "The program is already violated without faults.");

/// The scenario called `PROGRAM` or `PROGRAM, FAULT`.
fn find<'a>(scenarios: &'a [Scenario], program: &str, column: Column) -> Option<&'a Scenario> {
    let is_it = |rest: &str| column.suffixes().contains(&rest);
    scenarios.iter().find(|scenario| scenario.name().strip_prefix(program).is_some_and(is_it))
}

fn verdict(scenario: &Scenario) -> String {
    match (scenario.expected(), scenario.link()) {
        (Expected::Proved, _) => "✓".into(),
        (_, "") => "✗".into(),
        (_, page) => format!("[✗]({page})"),
    }
}

/// What a cell shows.
enum Cell<'a> {
    /// A scenario's verdict, and in what that scenario is narrower than its row.
    Verdict(&'a Scenario, Option<&'static str>),
    /// A mark and its meaning.
    Reason((&'static str, &'static str)),
}

/// Fails if the cell has neither a scenario nor a reason, or both.
fn cell<'a>(scenarios: &'a [Scenario], row: &Row, column: Column) -> Result<Cell<'a>, String> {
    let mistake = |what| format!("{:?} under {:?} {what}", row.program, column.title());
    let gap = row.gaps.iter().find(|(of, _)| *of == column).map(|(_, gap)| *gap);
    match (find(scenarios, row.program, column), gap) {
        (Some(scenario), None) => Ok(Cell::Verdict(scenario, None)),
        (Some(_), Some(_)) => Err(mistake("has a scenario, and a reason why it has none")),
        (None, Some(Gap::Only(variant))) => find(scenarios, &format!("{}, {variant}", row.program), column)
            .map(|scenario| Cell::Verdict(scenario, Some(variant)))
            .ok_or_else(|| mistake("names a variant that has no scenario")),
        (None, Some(Gap::NothingExpires)) => Ok(Cell::Reason(rows::NOTHING_EXPIRES)),
        (None, Some(Gap::NoVerdict)) => Ok(Cell::Reason(rows::NO_VERDICT)),
        (None, None) => find(scenarios, row.program, Column::NoFaults)
            .filter(|scenario| *scenario.expected() != Expected::Proved)
            .map(|_| Cell::Reason(ALREADY_VIOLATED))
            .ok_or_else(|| mistake("is empty: add a scenario, or a reason in src/table/rows.rs")),
    }
}

/// A table of programs and faults, its legend, and a table of the remaining scenarios. Each verdict is one that the
/// whole run confirms.
pub fn table(scenarios: &[Scenario]) -> Result<String, String> {
    let mut rest: Vec<&Scenario> = scenarios.iter().filter(|it| !it.name().ends_with("repaired")).collect();
    let mut legend = Vec::new();
    let titles = Column::ALL.map(Column::title).join(" | ");
    let mut page = format!("| crate | recipe | {titles} |\n|---|---|{}\n", ":-:|".repeat(Column::ALL.len()));
    for row in ROWS {
        let (mut recipe, mut cells) = ("", Vec::new());
        for column in Column::ALL {
            cells.push(match cell(scenarios, row, column)? {
                Cell::Verdict(scenario, variant) => {
                    recipe = scenario.subject_name();
                    rest.retain(|other| other.name() != scenario.name());
                    verdict(scenario) + &variant.map(|variant| format!(" {variant}")).unwrap_or_default()
                }
                Cell::Reason(reason) => {
                    if !legend.contains(&reason) {
                        legend.push(reason);
                    }
                    reason.0.into()
                }
            });
        }
        let _ = writeln!(page, "| {} | {recipe} | {} |", row.program, cells.join(" | "));
    }
    page += "\n";
    for (mark, meaning) in legend {
        let _ = writeln!(page, "- `{mark}` {meaning}");
    }
    Ok(page + "\n" + &variants(&rest))
}

/// One row for each crate.
fn variants(scenarios: &[&Scenario]) -> String {
    let mut crates: Vec<(&str, Vec<String>)> = Vec::new();
    for scenario in scenarios {
        let (name, variant) = scenario.name().split_once(", ").unwrap_or((scenario.name(), "no faults"));
        let shown = format!("{} {variant}", verdict(scenario));
        match crates.iter_mut().find(|(other, _)| *other == name) {
            Some((_, variants)) => variants.push(shown),
            None => crates.push((name, vec![shown])),
        }
    }
    let mut table = "| crate | other settings and calls |\n|---|---|\n".to_owned();
    for (name, variants) in crates {
        let _ = writeln!(table, "| {name} | {} |", variants.join("; "));
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_report_has_the_table_of_today() {
        let kept = include_str!("../../../src/report/crates.md");
        let table = table(&crate::scenarios()).unwrap();
        assert_eq!(table, kept, "write it with: cargo run … -- table > src/report/crates.md");
    }

    #[test]
    fn an_empty_cell_is_refused() {
        let mut scenarios = crate::scenarios();
        scenarios.retain(|scenario| scenario.name() != "chainmq 1.3.2, a process dies");
        let error = table(&scenarios).unwrap_err();
        assert!(error.starts_with(r#""chainmq 1.3.2" under "a process dies" is empty"#), "{error}");
    }

    #[test]
    fn no_key_has_a_deadline_where_nothing_is_said_to_expire() {
        let scenarios = crate::scenarios();
        let lasting = ROWS.iter().filter(|row| row.gaps.iter().any(|(_, gap)| matches!(gap, Gap::NothingExpires)));
        let has_keys = |it: &&Scenario| it.cannot_strike(overtake::sim::world::Fault::KeyExpiry).is_none();
        let programs = lasting.filter_map(|row| find(&scenarios, row.program, Column::NoFaults));
        let programs: Vec<_> = programs.filter(has_keys).collect();
        assert!(!programs.is_empty());
        for program in programs {
            let verdict = program.clone().key_expiries(1).check().verdict;
            assert!(format!("{verdict:?}").contains("fault never injected"), "{}: {verdict:?}", program.name());
        }
    }

    #[test]
    fn a_reason_beside_a_scenario_is_refused() {
        let mut scenarios = crate::scenarios();
        scenarios.push(crate::scenario("chainmq 1.3.2, the key expires"));
        let error = table(&scenarios).unwrap_err();
        assert!(error.ends_with("has a scenario, and a reason why it has none"), "{error}");
    }
}
