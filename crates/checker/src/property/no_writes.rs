//! Detects a check in which nothing could have raced, as when every client is told that its row does not exist.

use overtake_platform::advice::{Setting, Source};
use overtake_sim::program::{NodeId, Outcome};
use overtake_sim::world::{ClientView, View, World};

use super::final_data::{SKIPPED, describe_results};

pub(crate) const NOTHING_CHANGES: &str = "no client changes any data in any run, so no race was tested";

/// Whether the clients have sent requests, and none has changed data, set a mark or had an effect in any step so far.
pub(crate) fn is_empty(world: &World) -> bool {
    let automaton = world.automaton();
    let mut states = (0..automaton.len() as NodeId).map(|id| automaton.state(id));
    !world.has_changed_data()
        && automaton.has_requests()
        && states.all(|state| state.marks.iter().all(|mark| mark.0 == SKIPPED) && state.output().effects.is_empty())
}

pub(crate) fn help(source: Source) -> String {
    let accept = source.name(Setting::ReadOnly);
    format!("make sure that the setup creates the data that the clients look for, or use {accept} if they only read")
}

/// The strict property, which the end of a run violates in an empty check.
pub(super) fn judge(view: &View<'_>) -> Result<(), String> {
    if !view.everybody_is_done() || !is_empty(view.world()) {
        return Ok(());
    }
    let clients: Vec<_> = view.clients().collect();
    let has_finished = |client: &&ClientView<'_>| client.outcome() == Some(&Outcome::Finished);
    let results: Vec<_> =
        clients.iter().filter(has_finished).filter_map(|it| Some((it.name(), &it.output()?.results[..]))).collect();
    let failures = clients.iter().filter_map(|client| match client.outcome()? {
        Outcome::Failed(why) | Outcome::Panicked(why) => Some(format!("; {} ended with {why}", client.name())),
        Outcome::Finished => None,
    });
    Err(format!("{NOTHING_CHANGES}; {}{}", describe_results(&results, clients.len()), failures.collect::<String>()))
}
