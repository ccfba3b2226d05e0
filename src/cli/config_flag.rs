//! `--config`, which applies to every subcommand and may come before it.

use std::ffi::OsString;
use std::path::PathBuf;

use super::exit::{Exit, Failure, Outcome};

/// Removes the flag from the arguments, and returns its value.
pub(super) fn take(args: &mut Vec<OsString>) -> Outcome<Option<PathBuf>> {
    let mut flags = args.iter().enumerate().skip(1).take_while(|(_, arg)| *arg != "--");
    let Some((at, _)) = flags.find(|(_, arg)| *arg == "--config" || arg.to_string_lossy().starts_with("--config="))
    else {
        return Ok(None);
    };
    let flag = args.remove(at);
    match flag.to_string_lossy().strip_prefix("--config=") {
        Some(path) => Ok(Some(path.into())),
        None if at < args.len() => Ok(Some(args.remove(at).into())),
        None => Err(Failure::new(Exit::Usage, "`--config` needs a file")),
    }
}
