//! What an explanation needs to know about commands, of which it has only the text.

use overtake_base::names::Data;

use super::command_table::find;
#[cfg(feature = "lua")]
use super::script::text_with_hash;
use super::turn::READS;
use super::unsupported::refusal_of_port;
use crate::server::Wording;

pub const WORDING: Wording = Wording { only_reads, as_sent, abridge: without_info, refusal_of_port };

/// Whether a command with this name only reads.
fn only_reads(name: &str) -> bool {
    find(&[Data::from(name)]).is_some_and(|spec| spec.is & READS != 0)
}

#[cfg(not(feature = "lua"))]
fn text_with_hash(_: &str) -> Option<Data> {
    None
}

/// The commands that a script calls, if a server has seen one whose hash starts with these digits.
fn commands_of_script(hash: &str) -> Option<Vec<String>> {
    let (text, mut commands) = (text_with_hash(hash)?.text().replace("redis.pcall", "redis.call"), Vec::new());
    for call in text.split("redis.call").skip(1) {
        let name = call.trim_start_matches(['(', ' ', '\n', '\t']).strip_prefix(['"', '\'']);
        let name = name.and_then(|rest| rest.split(['"', '\'']).next()).map(str::to_uppercase);
        commands.extend(name.filter(|name| !commands.contains(name)));
    }
    Some(commands)
}

/// Replaces the hash of each script with its commands.
fn as_sent(call: String) -> String {
    let mut parts = call.split("EVALSHA ");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        let script = part.split_once('…').and_then(|(hash, rest)| Some((commands_of_script(hash)?, rest)));
        match script {
            Some((commands, rest)) => format!("{text}EVALSHA script({}){rest}", commands.join(", ")),
            None => format!("{text}EVALSHA {part}"),
        }
    })
}

/// Shortens each reply to `INFO` to its first heading. Some libraries send that command on every connection.
fn without_info(text: String) -> String {
    const START: &str = "\"# Server";
    let mut parts = text.split(START);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| match part.strip_prefix("\\r\\n").and_then(|it| it.split_once('"')) {
        Some((_, rest)) => format!("{text}{START}…\"{rest}"),
        None => format!("{text}{START}{part}"),
    })
}
