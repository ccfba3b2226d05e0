//! Rewords step texts for display. Traces keep the original texts, because a replay matches them.

use overtake_sim::stores::redis::wording::commands_of_script;
use overtake_sim::world::View;

/// Shortens each reply to Redis's `INFO` to its first heading. Some libraries send that command on every connection.
pub(super) fn without_info(text: &str) -> String {
    const START: &str = "\"# Server";
    let mut parts = text.split(START);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| match part.strip_prefix("\\r\\n").and_then(|it| it.split_once('"')) {
        Some((_, rest)) => format!("{text}{START}…\"{rest}"),
        None => format!("{text}{START}{part}"),
    })
}

/// Describes the reordering of a process in terms of threads instead of tasks.
pub(super) fn of_client(view: &View<'_>, slot: usize, text: &str) -> String {
    let setup = view.world().setup();
    let is_process = setup.programs[usize::from(setup.clients[slot].program)].profile().is_process;
    match text.split_once("polls the ").zip(text.split_once(" ready task first")) {
        Some(((before, _), (_, after))) if is_process => format!("{before}runs its newest thread first{after}"),
        _ => text.into(),
    }
}

/// A call of production code in the terms of its protocol: memcached's `ADD` for the models' `PUT`, and the commands of
/// a script for its hash.
pub(super) fn as_sent(view: &View<'_>, call: &str) -> String {
    if !view.world().has_clock() {
        return call.into();
    }
    if let Some(rest) = call.strip_prefix("PUT ") {
        return format!("ADD {rest}");
    }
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
