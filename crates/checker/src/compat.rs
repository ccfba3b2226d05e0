//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

use crate::finding::former::renamed_property;
use crate::{Property, Scenario, Verdict};

impl Scenario {
    /// Translates the former name of a built-in property, unless the scenario has a property of that name.
    pub(crate) fn current_property_name<'a>(&self, name: &'a str) -> &'a str {
        let names: Vec<&str> = self.all_properties().iter().map(|property| property.name).collect();
        if names.contains(&name) { name } else { renamed_property(None, name, &names).unwrap_or(name) }
    }

    #[deprecated(note = "use `expect_violation`")]
    pub fn breaks(self, property: &'static str) -> Self {
        let property = self.current_property_name(property);
        self.expect_violation(property)
    }

    #[deprecated(note = "use `description`")]
    pub fn paragraph(&self) -> &str {
        self.description()
    }

    #[deprecated(note = "use `link`")]
    pub fn origin(&self) -> &str {
        self.link()
    }

    #[deprecated(note = "use `all_properties`")]
    pub fn judged_by(&self) -> &[Property] {
        self.all_properties()
    }

    #[deprecated(note = "remove the call: `property::linearizable()` turns recording on")]
    pub fn records_calls(self) -> Self {
        self
    }
}

#[allow(non_snake_case, reason = "these functions stand in for variants")]
impl<F> Verdict<F> {
    #[deprecated(note = "use `Verdict::Inconclusive`")]
    pub fn Held(why: String) -> Self {
        Self::Inconclusive(why)
    }

    #[deprecated(note = "use `Verdict::NotCheckable`")]
    pub fn Broken(why: String) -> Self {
        Self::NotCheckable(why)
    }
}
