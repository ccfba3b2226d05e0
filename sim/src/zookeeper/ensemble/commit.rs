//! The leader's commits, in flight to a follower.

use smallvec::SmallVec;

use super::{Ensemble, Sent};
use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::zookeeper::{Reply, Request, Response, Write, ZooKeeper};

/// A transaction, or a place in the order of transactions.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Commit {
    /// A request that the leader has processed. A failed one also uses a zxid. A follower that applies the same
    /// requests in the same order gets the same results.
    Write {
        /// The session that sent the request.
        session: OwnerId,
        /// The request.
        request: Request,
        /// Whether this server has the request's connection, and therefore sends the reply.
        connected: bool,
    },
    /// The leader has ended the session.
    End(OwnerId),
    /// The leader has swept a container.
    Sweep(Text),
    /// The end of a `sync`. It follows everything that the leader had proposed when the `sync` arrived.
    Sync {
        /// The session that sent the request.
        session: OwnerId,
        /// Whether the request's connection is still open.
        connected: bool,
    },
    /// A write of a session that has moved, to which the faulty leader of ZOOKEEPER-710 replies. It goes only to the
    /// server that forwarded it.
    Moved {
        /// The session that sent the request.
        session: OwnerId,
        /// Whether the request's connection is still open.
        connected: bool,
    },
}

/// A commit in flight, with the numbers that the leader assigned. A follower would compute the same numbers. But
/// renumbering replaces numbers with their ranks, so it must keep those that the leader has dropped until every
/// follower has reached them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sending {
    /// The commit to apply.
    pub commit: Commit,
    /// The leader's zxid when it was applied; 0 where it costs none.
    zxid: u32,
    /// For each node that is created below a node whose counter is a name: the parent, and the counter before.
    counters: SmallVec<[(Text, i32); 1]>,
}

impl Sending {
    /// For one server only, without a zxid.
    pub(super) fn aside(commit: Commit) -> Self {
        Self { commit, zxid: 0, counters: SmallVec::new() }
    }

    /// For every server: what the leader has applied, which stands at `zxid` now.
    pub(super) fn applied(commit: Commit, zxid: u32, counters: &[(Text, i32)]) -> Self {
        Self { commit, zxid, counters: SmallVec::from_slice(counters) }
    }

    /// The server goes on from the leader's numbers.
    fn resume(&self, zookeeper: &mut ZooKeeper) {
        if self.zxid > zookeeper.last_zxid() {
            zookeeper.claim_zxid(self.zxid - 1);
        }
        // The others of a multi follow.
        let first = |(at, (parent, _)): &(usize, &(Text, i32))| self.counters[..*at].iter().all(|(p, _)| p != parent);
        for (_, (parent, counter)) in self.counters.iter().enumerate().filter(first) {
            if zookeeper.node(*parent).is_some() {
                zookeeper.set_counter(*parent, *counter);
            }
        }
    }
}

/// The counters from which a request that is about to be applied takes names, in the order of its members.
pub(super) fn counters(zookeeper: &ZooKeeper, request: &Request) -> SmallVec<[(Text, i32); 1]> {
    let writes = match request {
        Request::Write(write) | Request::Create2(write) => std::slice::from_ref(write),
        Request::Multi(writes) => writes,
        _ => &[],
    };
    let creates = || {
        writes.iter().filter_map(|write| match write {
            Write::Create { path, mode, .. } => Some((path.parent()?, *mode)),
            _ => None,
        })
    };
    // What comes before a sequential node in a multi counts too, so that a follower begins where the leader did.
    let named = |parent: Text| {
        zookeeper.counter_is_name(parent) || creates().any(|(p, mode)| p == parent && mode.is_sequential())
    };
    let mut counters: SmallVec<[(Text, i32); 1]> = SmallVec::new();
    for (parent, _) in creates().filter(|(parent, _)| named(*parent)) {
        let ahead = counters.iter().filter(|(p, _)| *p == parent).count() as i32;
        counters.push((parent, zookeeper.counter(parent).wrapping_add(ahead)));
    }
    counters
}

impl Commit {
    /// The session that gets an answer when this is applied.
    pub(super) fn answers(&self) -> Option<OwnerId> {
        match self {
            Commit::Write { session, connected: true, .. }
            | Commit::Sync { session, connected: true }
            | Commit::Moved { session, connected: true } => Some(*session),
            _ => None,
        }
    }

    pub(super) fn disconnect(&mut self, is_meant: impl Fn(OwnerId) -> bool) {
        if let Commit::Write { session, connected, .. }
        | Commit::Sync { session, connected }
        | Commit::Moved { session, connected } = self
            && is_meant(*session)
        {
            *connected = false;
        }
    }
}

impl Ensemble {
    /// Makes the follower apply its oldest pending commit. This fires its clients' watches, and replies to the client
    /// that waits there for the commit. Any other side effect was reported when the leader executed the request.
    pub fn commit(&mut self, server: u8, out: &mut Vec<Sent>) {
        let follower = &mut self.followers[server as usize - 1];
        let zookeeper = &mut follower.zookeeper;
        let mut events = Vec::new();
        let sending = follower.behind.remove(0);
        sending.resume(zookeeper);
        match sending.commit {
            Commit::Write { session, request: Request::OpenSession, connected } => {
                let zxid = zookeeper.open_session(session);
                if connected {
                    out.push(Sent::Reply(session, Reply { zxid, result: Ok(Response::Opened(session)) }));
                } else {
                    zookeeper.disconnect(session);
                }
            }
            Commit::Write { session, request, connected } => {
                let reply = zookeeper.apply(session, &request, &mut events);
                // Events come before the answer to the write that caused them.
                out.extend(events.into_iter().map(Sent::Event));
                if connected {
                    out.push(Sent::Reply(session, reply));
                }
            }
            Commit::End(session) => {
                let connected = zookeeper.is_connected(session);
                zookeeper.apply_close(session, &mut events);
                events.retain(|e| e.session != session);
                out.extend(events.into_iter().map(Sent::Event));
                if connected {
                    follower.disconnect(|other| other == session);
                    out.push(Sent::Closed(session));
                }
            }
            Commit::Sweep(path) => {
                zookeeper.sweep_container(path, &mut events);
                out.extend(events.into_iter().map(Sent::Event));
            }
            Commit::Sync { session, connected } => {
                if connected {
                    let reply = Reply { zxid: zookeeper.last_zxid(), result: Ok(Response::Done) };
                    out.push(Sent::Reply(session, reply));
                }
            }
            Commit::Moved { session, connected } => {
                if connected {
                    out.push(Sent::Reply(session, zookeeper.moved()));
                }
            }
        }
    }
}

impl VisitIds for Sending {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.commit.names(visit);
        visit(Id::Zxid(&mut self.zxid));
        for (parent, counter) in &mut self.counters {
            parent.names(visit);
            visit(Id::Sequence(counter));
        }
    }
}

impl VisitIds for Commit {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Commit::Write { session, request, .. } => {
                visit(Id::Owner(session));
                request.names(visit);
            }
            Commit::End(session) | Commit::Sync { session, .. } | Commit::Moved { session, .. } => {
                visit(Id::Owner(session))
            }
            Commit::Sweep(path) => path.names(visit),
        }
    }
}
