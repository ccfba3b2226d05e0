//! Finds the name of the MongoDB replica set that a command expects. Its driver never sends it.

use std::ffi::OsStr;
use std::path::Path;

use crate::Command;

const OPTION: &str = "replicaset";
/// A larger file is neither a script nor a configuration.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The first name in the command's arguments and variables, in the variables that it inherits, in the files that it
/// names, or in its `.env`.
pub fn expected_by(command: &Command) -> Option<String> {
    let text = |text: &OsStr| text.to_string_lossy().into_owned();
    let words = command.words.iter().map(|word| text(word));
    let variables = command.environment.iter().map(|(_, value)| value.clone());
    let paths = command.words.iter().map(Path::new).chain([Path::new(".env")]);
    let files = paths.filter_map(|path| small_text(&command.directory.join(path)));
    let inherited = std::env::vars_os().map(|(_, value)| text(&value));
    words.chain(variables).chain(inherited).chain(files).find_map(|text| name_in(&text))
}

fn small_text(path: &Path) -> Option<String> {
    path.metadata().ok().filter(|file| file.is_file() && file.len() <= MAX_FILE_BYTES)?;
    std::fs::read_to_string(path).ok()
}

/// The name in `?replicaSet=rs0`, `replicaSet="rs0"` or `replicaSet: 'rs0'`.
fn name_in(text: &str) -> Option<String> {
    const QUOTES: [char; 2] = ['"', '\''];
    text.to_ascii_lowercase().match_indices(OPTION).find_map(|(at, _)| {
        let value = text[at + OPTION.len()..].trim_start_matches(QUOTES).trim_start().strip_prefix(['=', ':'])?;
        // Outside a URI, a name without quotes is a variable.
        let value = if text[..at].ends_with(['?', '&']) { value } else { value.trim_start().strip_prefix(QUOTES)? };
        let name = value.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c)).next()?;
        (!name.is_empty()).then(|| name.into())
    })
}
