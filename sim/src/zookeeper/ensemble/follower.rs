//! A server that is not the leader.

use super::commit::Sending;
use crate::names::{Id, OwnerId, VisitIds};
use crate::zookeeper::{Request, ZooKeeper};

/// A message in flight from a follower to the leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Forwarded {
    /// A request of a client.
    Write {
        /// The session that sent the request.
        session: OwnerId,
        /// The request.
        request: Request,
        /// Whether the request's connection is still open, so that it will get a reply.
        connected: bool,
    },
    /// The end of a session, proposed by a deposed leader that has not learnt of the election yet.
    Expiry {
        /// The session to expire.
        session: OwnerId,
    },
    /// A request to revalidate a session, from a client that did not wait for the reply.
    Revalidation {
        /// The session to revalidate.
        session: OwnerId,
    },
}

/// A server that is not the leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Follower {
    /// The follower's applied state, with its own clients' connections and watches.
    pub zookeeper: ZooKeeper,
    /// The commits that the follower has not applied yet, oldest first.
    pub behind: Vec<Sending>,
    /// The messages in flight to the leader, oldest first.
    pub forwarded: Vec<Forwarded>,
}

impl Follower {
    /// Whether an answer to a write of the session is still to come.
    pub(super) fn owes(&self, session: OwnerId) -> bool {
        let forwarded = self.forwarded.iter().any(|f| match f {
            Forwarded::Write { session: s, connected, .. } => *connected && *s == session,
            Forwarded::Revalidation { .. } | Forwarded::Expiry { .. } => false,
        });
        forwarded || self.behind.iter().any(|b| b.commit.answers() == Some(session))
    }

    /// The connections of these sessions are gone: nobody waits for their answers, and their watches are forgotten.
    pub(super) fn disconnect(&mut self, is_meant: impl Fn(OwnerId) -> bool) {
        for forwarded in &mut self.forwarded {
            if let Forwarded::Write { session, connected, .. } = forwarded {
                *connected &= !is_meant(*session);
            }
        }
        for behind in &mut self.behind {
            behind.commit.disconnect(&is_meant);
        }
        self.zookeeper.disconnect_all(is_meant);
    }
}

impl VisitIds for Follower {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.zookeeper.names(visit);
        self.behind.names(visit);
        self.forwarded.names(visit);
    }
}

impl VisitIds for Forwarded {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Forwarded::Write { session, request, .. } => {
                visit(Id::Owner(session));
                request.names(visit);
            }
            Forwarded::Revalidation { session } | Forwarded::Expiry { session } => visit(Id::Owner(session)),
        }
    }
}
