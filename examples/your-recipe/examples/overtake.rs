//! The command line over these scenarios: `cargo run --features command --example overtake -- check counter`.

#[path = "../tests/scenarios/mod.rs"]
mod scenarios;

use scenarios::{cart, counter, lock, threads};

fn main() -> std::process::ExitCode {
    overtake::CommandLine::new(vec![
        lock::scenario(),
        counter::scenario(),
        counter::lost_update().expect_violation("each addition counts").fixed_by("counter"),
        cart::scenario(),
    ])
    .threads(vec![threads::looks_once(), threads::looks_again()])
    .run()
}
