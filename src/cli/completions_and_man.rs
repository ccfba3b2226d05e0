//! `completions` and `man`: the extra files that a package installs.

use std::path::Path;

use clap::Command;
use clap_complete::{Shell, generate};

use super::exit::{Exit, Failure, Outcome};
use super::screen::say;

pub(super) fn completions(mut command: Command, shell: Shell) -> Outcome {
    let name = command.get_name().to_owned();
    let mut script = Vec::new();
    generate(shell, &mut command, name, &mut script);
    say(String::from_utf8_lossy(&script))?;
    Ok(Exit::AsExpected)
}

/// Writes a page for the command and one for each subcommand.
pub(super) fn man(command: Command, folder: &Path) -> Outcome {
    std::fs::create_dir_all(folder).and_then(|()| clap_mangen::generate_to(command, folder)).map_err(|error| {
        Failure::new(Exit::CannotWrite, format!("cannot write manual pages into {}: {error}", folder.display()))
    })?;
    Ok(Exit::AsExpected)
}
