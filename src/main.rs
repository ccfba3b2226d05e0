//! The command line over the built-in scenarios.

use std::process::ExitCode;

fn main() -> ExitCode {
    overtake::CommandLine::new(overtake::scenarios())
        .expected("models/expected.txt")
        .corpus("tests/corpus")
        .report("REPORT.md")
        .default_config("overtake.toml")
        .threads(overtake::threads::models::all())
        .run()
}
