//! Stands in for scenarios of commands in a build without the feature `process`.

use std::ffi::OsString;
use std::path::Path;

use overtake_checker::Scenario;

use super::CommandLine;
use super::exit::{Failure, Outcome};

#[derive(Debug, clap::Args)]
pub struct Running {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

fn absent() -> Failure {
    Failure::bad_input("this build cannot check commands; build Overtake with `--features process`")
}

pub fn load(_: &Path, _: usize) -> Outcome<Vec<Scenario>> {
    Err(absent())
}

pub fn run(_: &CommandLine, _: &Running, _: &[OsString]) -> Outcome {
    Err(absent())
}
