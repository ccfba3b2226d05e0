//! The built-in scenarios on data.

pub mod carts;
pub mod groups;
pub mod leases;
mod linearizability;
pub mod optimistic;
pub mod orders;
pub mod search;
pub mod snippets;
pub mod two_groups;

use overtake_sim::program::Context;
use overtake_sim::world::View;

use crate::Scenario;
use crate::properties::{Property, somebody_is};

/// The scenarios of this module.
pub fn all() -> Vec<Scenario> {
    [
        carts::scenarios(),
        groups::scenarios(),
        leases::scenarios(),
        linearizability::scenarios(),
        optimistic::scenarios(),
        orders::scenarios(),
        search::scenarios(),
        snippets::scenarios(),
        two_groups::scenarios(),
    ]
    .concat()
}

/// Two scenarios of one world: the program with the mistake violates the property, the repaired one (`make(true)`) is
/// proved.
fn pair(name: &str, violates: &'static str, about: &str, make: impl Fn(bool) -> Scenario) -> Vec<Scenario> {
    let repaired = format!("{name}, repaired");
    let mistake = make(false).called(name).about(about).expect_violation(violates).fixed_by(repaired.clone());
    vec![mistake, make(true).called(repaired).about(format!("{about} This is the repaired program."))]
}

/// Writes down what the customer is told: one change is in, or none.
fn tell<E>(ctx: &Context, told: Result<bool, E>) -> Result<(), E> {
    match told? {
        true => ctx.mark_with("acknowledged", "1"),
        false => ctx.mark("refused"),
    }
    Ok(())
}

/// Somebody is told that the change is in.
fn somebody_is_told() -> Property {
    somebody_is(&["acknowledged"], "somebody is told that the change is in")
}

/// The sum of a field over a collection.
fn sum(view: &View<'_>, collection: &str, field: &str) -> i64 {
    view.documents(collection).iter().map(|document| document.int(field)).sum()
}
