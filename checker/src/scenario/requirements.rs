//! Matches the requirements of properties against what a scenario provides.

use overtake_sim::stores::{HashTable, Stores};

use super::Scenario;
use crate::property::Requirement;

impl Scenario {
    /// The initial stores, set up to track what the properties read.
    ///
    /// # Errors
    /// If a property does not apply to this scenario.
    pub(super) fn stores_for_properties(&self) -> Result<Stores, String> {
        let mut stores = self.stores.clone();
        for property in &self.properties {
            let Some(requirement) = property.requirement() else { continue };
            if !self.provides(requirement) {
                let (needs, help) = explain(requirement);
                return Err(format!(
                    "property {:?} does not apply to scenario {:?}\n  note: the property needs {needs}\n  help: {help}",
                    property.name, self.name
                ));
            }
            match requirement {
                Requirement::ExpiringKeys => stores.dht = stores.dht.map(HashTable::tracking_holders),
                Requirement::RecordedCalls => stores.record_calls(),
                _ => {}
            }
        }
        Ok(stores)
    }

    fn provides(&self, requirement: Requirement) -> bool {
        let stores = &self.stores;
        let has_zookeeper = self.zookeeper_too || !stores.any();
        match requirement {
            Requirement::ZooKeeper | Requirement::MarkedNodes => has_zookeeper,
            Requirement::Ensemble => has_zookeeper && self.servers > 1,
            Requirement::Keys | Requirement::ExpiringKeys => stores.dht.is_some() || !stores.redis.is_empty(),
            Requirement::Documents => stores.documents.is_some(),
            Requirement::CallCounts => stores.dht.as_ref().is_some_and(HashTable::counts_calls),
            Requirement::RequestCounts => self.naming.count_requests,
            Requirement::RecordedCalls => {
                (stores.dht.is_some() || stores.documents.is_some()) && stores.redis.is_empty() && !self.calls_are_steps
            }
        }
    }
}

/// What is missing, and what the user can do about it.
fn explain(requirement: Requirement) -> (&'static str, &'static str) {
    const OWN_INVARIANT: &str = "state the invariant for your store with .always(…) or .at_rest(…)";
    match requirement {
        Requirement::ZooKeeper => ("ZooKeeper", OWN_INVARIANT),
        Requirement::MarkedNodes => (
            "lock nodes in ZooKeeper",
            "at_most_one_live_holder(), at_most_one_leader() and readers_and_writers_apart() work on every store",
        ),
        Requirement::Ensemble => ("at least two ZooKeeper servers", "add .servers(3)"),
        Requirement::Keys => ("Redis, memcached or a hash table", OWN_INVARIANT),
        Requirement::ExpiringKeys => (
            "expiring keys in Redis, memcached or a hash table",
            "use holder_owns_a_live_node() on ZooKeeper, or at_most_one_believer() on any store",
        ),
        Requirement::Documents => ("MongoDB or a document store", OWN_INVARIANT),
        Requirement::CallCounts => ("a hash table that counts calls", "build the table with .counting_calls()"),
        Requirement::RequestCounts => ("request counts", "add .count_requests()"),
        Requirement::RecordedCalls => (
            "memcached, a hash table or a document store, without Redis and without .calls_are_steps()",
            "record a history and check it with `overtake linearizable`",
        ),
    }
}
