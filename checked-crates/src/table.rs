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

/// What cannot run, and why.
pub const REFUSED: [(&str, &str, &str); 2] = [
    ("redis-rate 0.1.1", "rate limit", "asks the server by calls that block their thread"),
    ("mongodb-lock 0.3.0", "lock", "gives the lock back on a thread of its own"),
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
    for (name, recipe, why) in REFUSED {
        let _ = writeln!(table, "| {name} | {recipe} | cannot run: {why} {}|", "| ".repeat(COLUMNS.len() - 1));
    }
    table
}

#[cfg(test)]
mod tests {
    use overtake::{Context, Options, Verdict, check, property};

    use crate::scenario;

    #[test]
    fn the_report_has_the_table_of_today() {
        let kept = include_str!("../../src/report/crates.md");
        assert_eq!(
            super::table(&crate::scenarios()),
            kept,
            "write it with: cargo run … -- table > src/report/crates.md"
        );
    }

    #[test]
    fn what_cannot_run_says_why() {
        async fn asks(host: Context) -> Result<(), String> {
            let client = redis_rate_redis::Client::open(host.redis_url()).map_err(|error| error.to_string())?;
            let limit = redis_rate::new_limit!(1, 5, 10);
            redis_rate::Limiter::new(client).allow("orders", &limit).map(drop).map_err(|error| error.to_string())
        }
        let limit = scenario("redis-rate").redis().clients(1, asks).property(property::nobody_waits_forever());
        let verdict = check(&limit, &Options::default()).unwrap().verdict;
        assert!(
            matches!(&verdict, Verdict::NotCheckable(why) if why.contains("a call that blocks its thread")),
            "{verdict:?}"
        );
    }

    #[test]
    fn a_lock_that_needs_a_thread_says_so() {
        async fn holds(host: Context) -> Result<(), String> {
            let client = mongodb::Client::with_uri_str(host.mongodb_url()).await.map_err(|error| error.to_string())?;
            let lock = mongodb_lock::Mutex::new(&client.database("shop"), "locks").await;
            let lock = lock.map_err(|error| error.to_string())?;
            lock.lock_default("orders").await.map(drop).map_err(|error| error.to_string())
        }
        let lock = scenario("mongodb-lock").mongodb().clients(1, holds).property(property::nobody_waits_forever());
        let verdict = check(&lock, &Options::default()).unwrap().verdict;
        assert!(matches!(&verdict, Verdict::NotCheckable(why) if why.contains("thread")), "{verdict:?}");
    }
}
