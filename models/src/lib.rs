//! The built-in properties, and the catalogue of scenarios on locks, data, public bugs and mutants.
#[cfg(feature = "catalogue")]
pub mod bugs;
mod compat;
#[cfg(feature = "catalogue")]
pub mod data;
#[cfg(feature = "catalogue")]
mod lock_programs;
#[cfg(feature = "catalogue")]
pub mod locks;
#[cfg(feature = "catalogue")]
pub mod mutants;
pub mod properties;

pub use overtake_checker::{Checked, Expected, Finding, Options, Property, Scenario, Trace, Verdict, check, scenario};

/// Every scenario that comes with Overtake. Names are unique.
#[cfg(feature = "catalogue")]
pub fn all() -> Vec<Scenario> {
    let subjects = [("locks", locks::scenarios()), ("data", data::all()), ("public bugs", bugs::all())];
    let about = |(subject, scenarios): (&'static str, Vec<Scenario>)| {
        scenarios.into_iter().map(move |scenario| scenario.subject(subject))
    };
    subjects.into_iter().flat_map(about).collect()
}

#[doc(hidden)]
pub use compat::*;
