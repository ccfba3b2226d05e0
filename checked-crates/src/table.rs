//! The table in `REPORT.md`, kept in `src/report/crates.md`. To print it, run `cargo run --manifest-path
//! checked-crates/Cargo.toml -- table`.

use std::fmt::Write;

use overtake::{Expected, Scenario};

/// What strikes once, as the names of scenarios end, and the column that it has.
const COLUMNS: [(&[&str], &str); 5] = [
    (&[], "no faults"),
    (&["a process dies"], "a process dies"),
    (&["a connection is lost", "the producer's connection is lost"], "a connection is lost"),
    (&["an answer is late"], "an answer is late"),
    (&["the key expires", "a session expires"], "the key or session expires"),
];

fn row_and_column(scenario: &Scenario) -> (&str, usize) {
    let name = scenario.name();
    let ends = |column: &(&[&str], &str)| {
        column.0.iter().find_map(|what| name.strip_suffix(what).and_then(|name| name.strip_suffix(", ")))
    };
    let found = COLUMNS.iter().enumerate().find_map(|(at, column)| Some((ends(column)?, at)));
    found.unwrap_or((name, 0))
}

/// Rows are programs, columns what befalls them. Each verdict is one that the whole run confirms.
pub fn table(scenarios: &[Scenario]) -> String {
    let scenarios: Vec<&Scenario> =
        scenarios.iter().filter(|scenario| !scenario.name().ends_with("repaired")).collect();
    let mut rows: Vec<(&str, &str, [String; COLUMNS.len()])> = Vec::new();
    for scenario in scenarios {
        let (row, column) = row_and_column(scenario);
        let at = rows.iter().position(|(name, ..)| *name == row).unwrap_or_else(|| {
            rows.push((row, scenario.subject_name(), Default::default()));
            rows.len() - 1
        });
        rows[at].2[column] = match (scenario.expected(), scenario.link()) {
            (Expected::Proved, _) => "✓".into(),
            (_, "") => "✗".into(),
            (_, page) => format!("[✗]({page})"),
        };
    }
    let mut table = format!(
        "| crate | recipe | {} |\n|---|---{}\n",
        COLUMNS.map(|(_, name)| name).join(" | "),
        "|:-:".repeat(COLUMNS.len()) + "|"
    );
    for (name, recipe, cells) in rows {
        let _ = writeln!(table, "| {name} | {recipe} | {} |", cells.join(" | "));
    }
    table
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_report_has_the_table_of_today() {
        let kept = include_str!("../../src/report/crates.md");
        assert_eq!(
            super::table(&crate::scenarios()),
            kept,
            "write it with: cargo run … -- table > src/report/crates.md"
        );
    }
}
