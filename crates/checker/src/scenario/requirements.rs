//! Matches the requirements of properties against what a scenario provides.

use overtake_sim::stores::server::{Features, ServerSet};
use overtake_sim::stores::{Documents, HashTable};

use super::Scenario;
use super::error::{Lack, Mistake};
use crate::linearizability::has_spec;
use crate::property::{Property, Requirement};

impl Scenario {
    /// Turns on what the properties read and the faults need.
    pub(super) fn enable_features(&self, stores: &mut ServerSet) {
        let (holders, replica) = (self.requires(Requirement::ExpiringKeys), self.budget().node_losses > 0);
        stores.iter_mut().for_each(|server| server.enable(Features { holders, locks: self.tracks_locks, replica }));
    }

    pub(super) fn requires(&self, requirement: Requirement) -> bool {
        self.properties.iter().any(|property| property.requirement() == Some(requirement))
    }

    /// Lets properties ask whether a run has used a key as a lock.
    #[doc(hidden)]
    pub fn tracking_locks(self) -> Self {
        Self { tracks_locks: true, ..self }
    }

    pub(super) fn inapplicable_property(&self) -> Option<Mistake> {
        self.properties.iter().find_map(|property| {
            let unmet = property.requirement().filter(|requirement| !self.provides(*requirement))?;
            let (evidence, help) = unmet.explain();
            Some(Mistake::InapplicableProperty { property: property.name, lack: Lack { evidence, help: help.into() } })
        })
    }

    /// Adds a property if the scenario has the servers that it is about. If no run could have violated it, a pass says
    /// so in `Coverage::untested` instead of being inconclusive.
    #[doc(hidden)]
    pub fn property_if_it_applies(mut self, property: Property) -> Self {
        if property.requirement().is_some_and(|requirement| !self.provides(requirement)) {
            return self;
        }
        self.optional.push(property.name);
        self.property(property)
    }

    pub(crate) fn is_optional(&self, property: &str) -> bool {
        self.optional.contains(&property)
    }

    fn provides(&self, requirement: Requirement) -> bool {
        let stores = self.stores.resolve();
        let has_zookeeper = self.stores.has_zookeeper();
        match requirement {
            Requirement::ZooKeeper | Requirement::MarkedNodes => has_zookeeper,
            Requirement::Ensemble => has_zookeeper && self.servers > 1,
            Requirement::Keys | Requirement::ExpiringKeys => stores.iter().any(|server| server.kind().profile.has_keys),
            Requirement::Documents => stores.of::<Documents>().is_some(),
            Requirement::CallCounts => stores.of().is_some_and(HashTable::counts_calls),
            Requirement::RequestCounts => self.naming.count_requests,
            Requirement::RecordedCalls => {
                let has_spec = stores.iter().any(|server| has_spec(server.kind()));
                has_spec && stores.is_released() && !self.calls_are_steps
            }
            _ => unreachable!("no scenario provides {requirement:?}"),
        }
    }
}
