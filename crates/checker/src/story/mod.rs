//! Explains a run in sentences, timelines and pages.

mod changes;
mod digest;
mod final_state;
mod moment;
mod origins;
mod page;
mod sentence;
mod timeline;
mod wording;

#[doc(hidden)]
pub use digest::Digest;
#[doc(hidden)]
pub use origins::{Origin, Origins};
pub(crate) use page::linked_page;
#[doc(hidden)]
pub use page::page_with_cause;
pub use page::{page, page_with_command, text_page};
pub use timeline::Timeline;

use overtake_sim::world::World;

use crate::finding::replay::Taken;
use crate::property::final_data::split_advice;

use moment::moments;
use sentence::sentence;

/// The text before the first step of a cycle.
const REPEATS: &str = "From here on the steps repeat forever.";

/// The reason for a violation as a headline: without its advice, and without the `_c_<1.0>-` prefixes by which clients
/// recognise their nodes.
pub fn headline(because: &str) -> String {
    without_prefixes(split_advice(because).0)
}

fn without_prefixes(text: &str) -> String {
    let mut parts = text.split("_c_<");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |headline, part| match part.split_once(">-") {
        Some((id, rest)) if id.chars().all(|c| c.is_ascii_digit() || c == '.') => headline + rest,
        _ => headline + "_c_<" + part,
    })
}

/// The advice in the reason for a violation, as one line. It belongs after the steps.
#[doc(hidden)]
pub fn advice(because: &str) -> Option<String> {
    split_advice(because).1.map(|advice| advice.replace('\n', " "))
}

/// Whether all clients are commands. Their counterexamples are told as a [`Digest`].
#[doc(hidden)]
pub fn has_only_commands(world: &World) -> bool {
    world.setup().programs.iter().all(|program| program.profile().is_process && !program.is_production_closure())
}

/// Describes the clients' initial state in a sentence.
pub fn opening(world: &World) -> String {
    sentence(&changes::start(&world.view(world.initial())))
}

/// Describes each step and its relevant effects in sentences. The last `cycle` steps repeat forever.
pub fn sentences(world: &World, taken: &[Taken], cycle: usize) -> Vec<String> {
    let told = |moment: &moment::Moment<'_>| {
        let mut told = vec![sentence(&sentence::step(moment))];
        told.extend(changes::changes(moment).iter().map(|change| sentence(change)));
        told.extend(moment.logged());
        if moment.repeats(taken, cycle) {
            told.insert(0, REPEATS.into());
        }
        wording::without_info(&told.join(" "))
    };
    moments(world, taken).iter().map(told).collect()
}

/// Describes the final state: each client's belief, the step since which it has held it, and the fact that supports or
/// contradicts it.
pub fn standing(world: &World, taken: &[Taken]) -> Vec<String> {
    final_state::standing(world, &moments(world, taken)).iter().map(|fact| sentence(fact)).collect()
}
