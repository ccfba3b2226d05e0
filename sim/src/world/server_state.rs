//! The state of all servers, as one interned value.

use std::hash::{Hash, Hasher};

use overtake_base::footprints::Footprints;
use overtake_stores::Stores;
use overtake_stores::server::ServerSet;

use super::call_log::CallLog;
use crate::names::{Id, OwnerId, Text, VisitIds, slot_of};
use crate::released::Cached;
use crate::world::resource::Resource;
use crate::zookeeper::ensemble::Ensemble;
use crate::zookeeper::{MultiResult, Reply, Request, Response, Write, ZooKeeper};

/// The servers of a world, and what is recorded about their use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ServerState {
    /// ZooKeeper, as a standalone server or an ensemble.
    pub ensemble: Ensemble,
    /// The resource that the lock protects, if the world has one.
    pub resource: Option<Box<Resource>>,
    /// The other servers.
    pub stores: ServerSet,
    /// The part of the remaining fault budget that does not fit into a state's first word; see
    /// [`Budget::pack`](super::Budget::pack).
    pub faults: u64,
    /// What each client has written to any server.
    pub footprints: Footprints,
    /// The calls to the stores so far, if the world records them.
    pub call_log: Option<Box<CallLog>>,
    pub view: Cached<Stores>,
}

/// Hashes break ties between counterexamples, so what a world does not record hashes nothing.
impl Hash for ServerState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.ensemble, &self.footprints, &self.resource, &self.stores, self.faults).hash(hasher);
        self.call_log.iter().for_each(|log| log.hash(hasher));
    }
}

impl ServerState {
    /// The leader's state, which has every committed write.
    pub fn zookeeper(&self) -> &ZooKeeper {
        &self.ensemble.leader
    }

    /// Restores the canonical order of the contents after ids were renamed.
    pub fn normalise(&mut self) {
        self.ensemble.normalise();
        self.footprints.normalise();
        self.stores.normalise();
    }

    /// Records a request that ZooKeeper's leader has decided since it was `before`.
    pub(super) fn note_decision(
        &mut self,
        world: &super::World,
        before: &Self,
        session: OwnerId,
        request: &Request,
        reply: &Reply,
    ) {
        if request.is_write() {
            self.ensemble.leader.note_writes(before.zookeeper(), slot_of(session), request, &mut self.footprints);
            world.changes.iter().for_each(|changes| changes.note_nodes(before.zookeeper(), self.zookeeper()));
        }
        let (Some(resource), Ok(response)) = (&mut self.resource, &reply.result) else { return };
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

impl VisitIds for ServerState {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.ensemble.names(visit);
        self.footprints.names(visit);
        if let Some(resource) = &mut self.resource {
            resource.names(visit);
        }
        self.stores.names(visit);
        self.call_log.iter_mut().for_each(|log| log.names(visit));
    }
}
