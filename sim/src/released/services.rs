//! The state of all servers.

use overtake_stores::Stores;

use crate::names::{Id, VisitIds};
use crate::world::resource::Resource;
use crate::world::server_state::ServerState;
use crate::zookeeper::ZooKeeper;
use crate::zookeeper::ensemble::Ensemble;

/// The servers of a world.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Services {
    /// ZooKeeper, as a standalone server or an ensemble.
    pub ensemble: Ensemble,
    /// The resource that the lock protects, if the world has one.
    pub resource: Option<Box<Resource>>,
    /// The other servers.
    pub stores: Stores,
    /// The part of the remaining fault budget that does not fit into a state's first word; see
    /// [`Budget::pack`](crate::world::Budget::pack).
    pub faults: u64,
}

impl Services {
    /// The leader's state, which has every committed write.
    pub fn zookeeper(&self) -> &ZooKeeper {
        &self.ensemble.leader
    }

    /// Restores the canonical order of the contents after ids were renamed.
    pub fn normalise(&mut self) {
        self.ensemble.normalise();
        self.stores.normalise();
    }
}

impl VisitIds for Services {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.ensemble.names(visit);
        if let Some(resource) = &mut self.resource {
            resource.names(visit);
        }
        self.stores.names(visit);
    }
}

impl ServerState {
    /// The stores, showing the call log if there is one.
    pub(super) fn released_stores(&self) -> &Stores {
        let stores = self.stores.released();
        self.call_log.as_ref().map_or(stores, |log| self.view.get(|| stores.showing_calls(log.released())))
    }
}
