//! What an explanation needs to know about commands, of which it has only the text.

use overtake_base::names::Data;

use super::command_table::find;
#[cfg(feature = "lua")]
use super::script::text_with_hash;
use super::turn::READS;

/// Whether a command with this name only reads.
pub fn only_reads(name: &str) -> bool {
    find(&[Data::from(name)]).is_some_and(|spec| spec.is & READS != 0)
}

#[cfg(not(feature = "lua"))]
fn text_with_hash(_: &str) -> Option<Data> {
    None
}

/// The commands that a script calls, if a server has seen one whose hash starts with these digits.
pub fn commands_of_script(hash: &str) -> Option<Vec<String>> {
    let (text, mut commands) = (text_with_hash(hash)?.text().replace("redis.pcall", "redis.call"), Vec::new());
    for call in text.split("redis.call").skip(1) {
        let name = call.trim_start_matches(['(', ' ', '\n', '\t']).strip_prefix(['"', '\'']);
        let name = name.and_then(|rest| rest.split(['"', '\'']).next()).map(str::to_uppercase);
        commands.extend(name.filter(|name| !commands.contains(name)));
    }
    Some(commands)
}
