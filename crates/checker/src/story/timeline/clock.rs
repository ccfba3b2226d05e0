//! The shared clock in a timeline: a lane of times, and the clients' late starts, pauses and polls.

use overtake_sim::world::{Action, seconds};

use super::super::moment::Moment;
use super::super::wording::of_client;
use super::{Lane, Note, Tone};

/// The time after each step in which it passes; `None` if it never does.
pub(super) fn time_lane(moments: &[Moment<'_>]) -> Option<Lane> {
    let note = |moment: &Moment<'_>| {
        let text = seconds(moment.after.now().as_millis() as u64);
        Note { at: moment.number, text, tone: Tone::Quiet }
    };
    let notes: Vec<_> = moments.iter().filter(|moment| moment.taken.step.passes_time()).map(note).collect();
    (!notes.is_empty()).then(|| Lane { notes, ..Lane::new("time") })
}

/// The note for this client's lane, if the step is one of the clock and concerns it.
pub(super) fn note(moment: &Moment<'_>, slot: usize) -> Option<Note> {
    let step = moment.taken.step;
    let Action::Store(what) = &moment.taken.detail.action else { return None };
    let name = moment.before.client(slot).name();
    let (text, tone) = if step.passes_time() {
        let polls = what.split("; ").find_map(|part| part.strip_prefix(name)?.strip_prefix(" repeats "))?;
        (format!("repeats {polls}"), Tone::Quiet)
    } else if step.is_of_clock() && step.client() == Some(slot) {
        let own = what.strip_prefix(name)?.strip_prefix(": ")?;
        if step.is_pause() {
            (format!("✕ {own}"), Tone::Bad)
        } else {
            (of_client(&moment.before, slot, own), Tone::Quiet)
        }
    } else {
        return None;
    };
    Some(Note { at: moment.number, text, tone })
}

/// The steps from each pause of the client to its resumption.
pub(super) fn pauses(moments: &[Moment<'_>], slot: usize) -> Vec<(usize, usize)> {
    let own = || moments.iter().filter(move |moment| moment.slot() == Some(slot));
    let until = |from: usize| {
        let resumption = own().find(|moment| moment.number > from && moment.taken.step.is_resumption());
        resumption.map_or(moments.len() + 1, |moment| moment.number)
    };
    own().filter(|moment| moment.taken.step.is_pause()).map(|moment| (moment.number, until(moment.number))).collect()
}
