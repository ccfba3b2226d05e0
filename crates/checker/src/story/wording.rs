//! Rewords step texts for display. Traces keep the original texts, because a replay matches them.

use overtake_sim::stores::server::Wording;
use overtake_sim::world::View;

#[cfg(feature = "host")]
fn wordings() -> impl Iterator<Item = Wording> {
    overtake_host::registry::entries().map(|entry| entry.endpoint().wording)
}

#[cfg(not(feature = "host"))]
fn wordings() -> impl Iterator<Item = Wording> {
    std::iter::empty()
}

/// Whether a command with this name is known to only read.
pub(super) fn only_reads(name: &str) -> bool {
    wordings().any(|wording| (wording.only_reads)(name))
}

/// Shortens the long, uninformative replies in the text of a step.
pub(super) fn without_info(text: &str) -> String {
    wordings().fold(text.into(), |text, wording| (wording.abridge)(text))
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

/// A call of production code in the terms of its protocol.
pub(super) fn as_sent(view: &View<'_>, call: &str) -> String {
    if !view.world().has_clock() {
        return call.into();
    }
    wordings().fold(call.into(), |call, wording| (wording.as_sent)(call))
}
