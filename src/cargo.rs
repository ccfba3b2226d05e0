//! `cargo overtake …` is `overtake …`, which is installed beside it.

use std::env::{args_os, current_exe};
use std::io::Result;
use std::process::{Command, ExitCode};

/// Becomes the program, so that Ctrl-C and the exit code are its own.
#[cfg(unix)]
fn become_it(mut program: Command) -> Result<ExitCode> {
    Err(std::os::unix::process::CommandExt::exec(&mut program))
}

#[cfg(not(unix))]
fn become_it(mut program: Command) -> Result<ExitCode> {
    let code = program.status()?.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
}

fn main() -> ExitCode {
    // Cargo says the name of the subcommand first.
    let own = args_os().skip(1).enumerate().filter(|(at, arg)| *at > 0 || arg != "overtake").map(|(_, arg)| arg);
    let started = current_exe().and_then(|this| {
        let mut program = Command::new(this.with_file_name("overtake"));
        program.args(own);
        become_it(program)
    });
    started.unwrap_or_else(|error| {
        eprintln!("error: the command overtake does not start: {error}; `cargo install --path .` installs both");
        ExitCode::FAILURE
    })
}
