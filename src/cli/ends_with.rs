//! `OVERTAKE_ENDS_WITH`: the processes that the command must not outlive. The packages name their test runner there.

use super::exit::{Exit, Failure, Outcome};
use super::screen::notice;

const VARIABLE: &str = "OVERTAKE_ENDS_WITH";

pub(super) fn watch() -> Outcome<()> {
    let Some(text) = std::env::var_os(VARIABLE).filter(|text| !text.is_empty()) else { return Ok(()) };
    let id = |word: &str| word.parse().ok().filter(|id| *id > 0);
    let ids: Option<Vec<i32>> = text.to_string_lossy().split(',').map(id).collect();
    let ids = ids.ok_or_else(|| {
        Failure::new(Exit::Usage, format!("{VARIABLE} is {text:?}; give process ids with commas between them"))
    })?;
    // A sandbox may forbid the system call, and the check is still worth running.
    if let Err(error) = overtake_process::when_one_ends(&ids, || std::process::exit(Exit::Interrupted as i32)) {
        notice(format!("the processes in {VARIABLE} cannot be watched, so this one may outlive them: {error}"));
    }
    Ok(())
}
