//! The default property of keys. Clients rightly share expiring keys that are no locks, such as a cached value or a
//! rate limiter's counter.

use std::sync::Arc;

use overtake_checker::property::{Kind, LOCK_ADVICE, Requirement};
use overtake_checker::{Property, Setting};
use overtake_models::properties::nobody_takes_anothers_key;
use overtake_sim::world::View;

use crate::cli::scenario_source::SOURCE;

/// `nobody_takes_anothers_key` for the keys that the run has used as locks. The scenario must track those.
pub fn nobody_takes_anothers_lock() -> Property {
    let mut property = nobody_takes_anothers_key();
    let Kind::Always(check) = property.kind.clone() else { unreachable!("it is an invariant") };
    let without = SOURCE.get().name(Setting::Without("keys"));
    property.kind = Kind::Always(Arc::new(move |view| {
        let violation = check(view).err().filter(|_| has_seized_a_lock(view));
        violation.map_or(Ok(()), |why| Err(format!("{why}{LOCK_ADVICE}{without}")))
    }));
    property.requires(Requirement::ExpiringKeys).monotone()
}

fn has_seized_a_lock(view: &View<'_>) -> bool {
    let seized = view.servers().iter().find_map(|server| server.seized());
    seized.is_some_and(|seized| view.servers().iter().any(|server| server.is_lock(&seized.key)))
}
