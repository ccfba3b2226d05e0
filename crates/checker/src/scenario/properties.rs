//! The properties of a scenario.

use overtake_sim::world::View;

use super::{EVERYWHERE, Scenario};
use crate::property::Property;

impl Scenario {
    /// Adds a property to check.
    pub fn property(mut self, property: Property) -> Self {
        self.judged |= !property.is_sometimes();
        // Those that every scenario has, it has once. Another one may have the same name.
        let is_known = |known: &Property| (known.name, known.source) == (property.name, property.source);
        let known = self.properties.iter().take(EVERYWHERE).position(is_known);
        self.last_property = known.or(Some(self.properties.len()));
        match known {
            Some(index) => self.properties[index] = property,
            None => self.properties.push(property),
        }
        self
    }

    /// Adds an invariant, which must hold in every state. `check` returns an error that describes the violation.
    ///
    /// ```
    /// overtake_checker::scenario("a counter").hash_table([("count", 0)]).always("at most one", |view| {
    ///     if view.item("count") <= Some(1.into()) { Ok(()) } else { Err("somebody has counted twice".into()) }
    /// });
    /// ```
    pub fn always(
        self,
        name: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        self.property(Property::always(name, "", check))
    }

    /// Adds a property that must hold in every quiescent state, that is, whenever only faults can still happen.
    pub fn at_rest(
        self,
        name: &'static str,
        check: impl Fn(&View<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        self.property(Property::at_rest(name, "", check))
    }

    /// Applies [`Property::seen_to_fail`] to the property added last.
    pub fn seen_to_fail(self) -> Self {
        self.last_property("seen_to_fail", Property::seen_to_fail)
    }

    /// Applies [`Property::even_without`] to the property added last.
    pub fn even_without(self, names: &'static [&'static str]) -> Self {
        self.last_property("even_without", |property| property.even_without(names))
    }

    fn last_property(mut self, method: &'static str, change: impl FnOnce(Property) -> Property) -> Self {
        match self.last_property.and_then(|index| self.properties.get_mut(index)) {
            Some(property) => *property = change(property.clone()),
            None => self.record_misuse(method, "property"),
        }
        self
    }

    /// Adds several properties.
    pub fn properties(self, properties: impl IntoIterator<Item = Property>) -> Self {
        properties.into_iter().fold(self, Self::property)
    }

    /// All properties, including the two that every scenario has.
    pub fn all_properties(&self) -> &[Property] {
        &self.properties
    }

    /// The property that a counterexample of this scenario names. A check may have added it.
    #[doc(hidden)]
    pub fn violated_property(&self, name: &str) -> Option<Property> {
        self.clone().with_implied_property(name).properties.iter().find(|property| property.name == name).cloned()
    }

    /// Derives a scenario whose counterexample is the shortest run to the named reachability goal. Returns `None` if
    /// there is no such goal.
    pub fn showing(&self, name: &str) -> Option<Self> {
        let wanted = self.properties.iter().find(|property| property.name == name).and_then(Property::never)?;
        let properties = self.properties[..EVERYWHERE].iter().cloned().chain([wanted]).collect();
        Some(Self { properties, last_property: Some(EVERYWHERE), ..self.clone() })
    }

    /// The same scenario with no property but this one.
    pub(crate) fn with_only(&self, property: &Property) -> Self {
        Self { properties: vec![property.clone()], judged: true, ..self.clone() }
    }

    /// Whether a property other than a `sometimes` goal was added.
    pub fn is_judged(&self) -> bool {
        self.judged
    }
}
