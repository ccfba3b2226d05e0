//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

use overtake_recipes::Value;

use super::{Property, holder_owns_a_live_node, linearizable, nobody_waits_forever};

#[deprecated(note = "use `nobody_waits_forever`")]
pub fn no_wait_without_wake_up() -> Property {
    Property { name: "no wait without a wake-up", ..nobody_waits_forever() }
}

#[deprecated(note = "use `holder_owns_a_live_node`")]
pub fn grant_rests_on_own_live_node() -> Property {
    Property { name: "grant rests on a live node of the own session", ..holder_owns_a_live_node() }
}

#[deprecated(note = "use `linearizable`, which takes the initial contents from the scenario")]
pub fn calls_are_linearizable(_initially: &[(&str, &str)]) -> Property {
    linearizable()
}

#[deprecated(note = "use `linearizable`, which takes the initial contents from the scenario")]
pub fn documents_are_linearizable(_initially: Vec<(&str, Value)>) -> Property {
    linearizable()
}
