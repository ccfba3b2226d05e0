//! Properties of how programs end. Every scenario has the first two, because a failed program satisfies other
//! properties vacuously.

use overtake_sim::program::Outcome;
use overtake_sim::world::{FAILED, PANICKED, View};

use super::Property;

/// No program returns an error, unless its scenario allows that with [`may_fail`](crate::Scenario::may_fail).
///
/// Source: a recipe that returns an error for an ordinary interleaving has not handled it.
pub fn no_program_fails() -> Property {
    Property::always("no program fails", "the recipe's own contract", |view| {
        for client in view.clients().filter(|client| !client.may_fail()) {
            if let Some(Outcome::Failed(why)) = client.outcome() {
                return Err(format!("{} ended with the error “{why}”", client.name()));
            }
        }
        Ok(())
    })
    .where_marked(&[FAILED], 1)
    .even_without(&[FAILED])
    .seen_to_fail()
    .symmetric()
    .monotone()
}

/// No program panics.
pub fn no_program_panics() -> Property {
    Property::always("no program panics", "a panic is a defect of the program, whatever it was asked to keep", |view| {
        for client in view.clients() {
            if let Some(Outcome::Panicked(why)) = client.outcome() {
                return Err(format!("{} panicked: {why}", client.name()));
            }
        }
        Ok(())
    })
    .where_marked(&[PANICKED], 1)
    .even_without(&[PANICKED])
    .seen_to_fail()
    .symmetric()
    .monotone()
}

/// All clients are done in some state. This is the default for a scenario without a `sometimes` property.
pub fn everybody_is_done() -> Property {
    let done = |view: &View<'_>| view.everybody_is_done() && !view.clients().any(|client| client.is_crashed());
    Property::sometimes(EVERYBODY_IS_DONE, done).symmetric().monotone()
}

const EVERYBODY_IS_DONE: &str = "everybody is done";

/// Whether the property is [`everybody_is_done`].
pub(crate) fn is_default_goal(property: &Property) -> bool {
    property.is_sometimes() && property.name == EVERYBODY_IS_DONE
}
