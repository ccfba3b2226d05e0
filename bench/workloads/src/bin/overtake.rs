//! The command line over the built-in scenarios, with optimised clients.

use std::process::ExitCode;

fn main() -> ExitCode {
    overtake::CommandLine::new(overtake::scenarios())
        .expected("models/expected.txt")
        .corpus("tests/corpus")
        .report("REPORT.md")
        .threads(overtake::threads::models::all())
        .run()
}
