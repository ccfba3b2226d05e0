//! The command line over the scenarios of this crate: `cargo run -- check counter`, `replay`, `explore` …

use your_recipe::{cart, counter, lock, threads};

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
