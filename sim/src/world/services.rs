//! The state of all servers, as one interned value.

use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::stores::Stores;
use crate::world::resource::Resource;
use crate::zookeeper::ensemble::Ensemble;
use crate::zookeeper::{MultiResult, Request, Response, Write, ZooKeeper};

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
    /// [`Budget::pack`](super::Budget::pack).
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

    /// Tells the judge of the resource which sequential node the leader has just created for the session.
    pub(super) fn note_created(&mut self, session: OwnerId, request: &Request, response: &Response) {
        let Some(resource) = &mut self.resource else { return };
        for path in created(request, response) {
            resource.created(session, path, self.ensemble.leader.last_zxid());
        }
    }
}

/// The sequential nodes that a request has created.
fn created(request: &Request, response: &Response) -> Vec<Text> {
    let sequential = |write: &Write| matches!(write, Write::Create { mode, .. } if mode.is_sequential());
    let path = |result: &MultiResult| if let MultiResult::Created(path) = result { Some(*path) } else { None };
    match (request, response) {
        (Request::Write(write), Response::Created(path)) | (Request::Create2(write), Response::Created2(path, _))
            if sequential(write) =>
        {
            vec![*path]
        }
        (Request::Multi(writes), Response::Multi(results)) => {
            let pairs = writes.iter().zip(results).filter(|(write, _)| sequential(write));
            pairs.filter_map(|(_, result)| path(result)).collect()
        }
        _ => Vec::new(),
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
