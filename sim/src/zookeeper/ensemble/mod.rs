//! Several ZooKeeper servers, as one plain deterministic value.
//!
//! An [`Ensemble`] is a leader that has applied all commits, and followers that may lag. A client is attached to one
//! server, which serves its reads, possibly from stale data. Writes are forwarded to the leader, and the client gets
//! the reply once its own server has applied the write. Without followers, it is a standalone server.
//!
//! Deliberate simplifications:
//! - the leader commits a write in the step that accepts it, so a proposal acknowledged by a minority is treated like a
//!   write that has not reached the leader (both can be lost with it);
//! - the leader applies a commit before any follower does;
//! - an election is one step, after which every server has all commits.

mod commit;
mod compat;
mod follower;
mod quirks;
mod sessions;

pub use commit::{Commit, Sending};
pub use follower::{Follower, Forwarded};
pub use quirks::Quirks;

use overtake_base::sort::Sort;
use smallvec::SmallVec;

use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::zookeeper::{Effects, Notification, Reply, Request, ZooKeeper};

/// The index of the leader. Followers are numbered from 1.
pub const LEADER: u8 = 0;

/// A message from a server to a session's client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sent {
    /// A watch event.
    Event(Notification),
    /// The reply to the session's oldest open request, on the client's current connection.
    Reply(OwnerId, Reply),
    /// The server closes the session's connection.
    Closed(OwnerId),
}

/// The outcome of a request that a server received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Taken {
    /// The server has replied.
    Answered(Reply),
    /// The request was forwarded to the leader.
    Forwarded,
    /// The server closes the connection instead.
    Refused,
}

/// A standalone server, or a leader and its followers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Ensemble {
    /// The leader's state: every committed write, and the watches of its own clients.
    pub leader: ZooKeeper,
    /// The followers.
    pub followers: Vec<Follower>,
    /// Sessions that the leader has recorded at a follower, by session.
    pub(super) owners: Vec<(OwnerId, u8)>,
    /// The writes in flight to a standalone server whose connections have closed. The server may still apply them, or
    /// never read them.
    pub adrift: Vec<(OwnerId, Request)>,
}

impl Ensemble {
    /// Creates a leader and this number of followers, all with the same tree and no sessions.
    ///
    /// # Panics
    /// With followers and a leader that does not track zxids.
    pub fn new(leader: ZooKeeper, followers: usize) -> Self {
        assert!(followers == 0 || leader.tracks_zxids(), "servers compare zxids, so a world of several tracks them");
        let follower = Follower { zookeeper: leader.clone(), behind: Vec::new(), forwarded: Vec::new() };
        let (owners, adrift) = Default::default();
        Self { leader, followers: vec![follower; followers], owners, adrift }
    }

    /// Number of servers.
    pub fn servers(&self) -> usize {
        1 + self.followers.len()
    }

    /// Returns a server's applied state.
    pub fn at(&self, server: u8) -> &ZooKeeper {
        match server {
            LEADER => &self.leader,
            n => &self.followers[n as usize - 1].zookeeper,
        }
    }

    /// Whether the server lags behind the last zxid that a client has seen, and therefore refuses that client.
    pub fn is_behind(&self, server: u8, last_zxid: u32) -> bool {
        self.at(server).last_zxid() < last_zxid
    }

    /// Whether the server can serve the request now. A read waits for the session's own writes (FIFO order).
    pub fn takes(&self, server: u8, session: OwnerId, request: &Request) -> bool {
        server == LEADER || request.is_write() || !self.followers[server as usize - 1].owes(session)
    }

    /// Makes a server serve a request of a session that is connected to it.
    pub(crate) fn serve_request(
        &mut self,
        server: u8,
        session: OwnerId,
        request: &Request,
        out: &mut Effects<Sent>,
        quirks: Quirks,
    ) -> Taken {
        if server == LEADER {
            if self.owner(session) != LEADER {
                // The session has moved: the write has no effect. Reads are still answered.
                if quirks.moved_keeps_connection && request.is_write() {
                    return Taken::Answered(self.leader.moved());
                } else if request.is_write() {
                    self.leader.disconnect(session);
                    return Taken::Refused;
                }
            }
            if *request == Request::OpenSession || self.leader.is_alive(session) {
                return Taken::Answered(self.decide(LEADER, session, request, out));
            }
            if quirks.close_checked_late && !self.leader.is_known(session) {
                let reply = out.of_server(|out| self.leader.execute_unchecked(session, request, out));
                return Taken::Answered(reply);
            }
            // The server refuses every request of a closing or unknown session, and closes the connection.
            return Taken::Refused;
        }
        let follower = &mut self.followers[server as usize - 1];
        if request.is_write() {
            follower.forwarded.push(Forwarded::Write { session, request: request.clone(), connected: true });
            return Taken::Forwarded;
        }
        // No server but the leader knows that a session is closing, so reads are answered until the end is applied.
        if !follower.zookeeper.is_alive(session) {
            return Taken::Refused;
        }
        Taken::Answered(out.of_server(|out| follower.zookeeper.execute(session, request, out)))
    }

    /// Makes the leader accept the follower's oldest forwarded request, and returns its decision, if any. The client's
    /// own server replies later.
    pub(crate) fn accept_forwarded(
        &mut self,
        server: u8,
        out: &mut Effects<Sent>,
        quirks: Quirks,
    ) -> Option<(OwnerId, Request, Reply)> {
        match self.followers[server as usize - 1].forwarded.remove(0) {
            Forwarded::Revalidation { session } => self.set_owner(session, server),
            Forwarded::Expiry { session } => {
                if quirks.old_terms_are_taken {
                    self.end_session(session, &mut out.sent);
                }
            }
            Forwarded::Write { session, request: Request::Sync, connected } => {
                self.followers[server as usize - 1].behind.push(Sending::aside(Commit::Sync { session, connected }));
            }
            Forwarded::Write { session, request, connected } => {
                let opens = request == Request::OpenSession;
                let moved = !opens && self.owner(session) != server;
                if !opens && (moved || !self.leader.is_alive(session)) {
                    // Refused without an effect.
                    if moved && quirks.moved_keeps_connection {
                        self.followers[server as usize - 1]
                            .behind
                            .push(Sending::aside(Commit::Moved { session, connected }));
                    } else if connected {
                        self.followers[server as usize - 1].disconnect(|other| other == session);
                        out.sent.push(Sent::Closed(session));
                    }
                    return None;
                }
                if opens {
                    self.set_owner(session, server);
                }
                let reply = self.decide(if connected { server } else { LEADER }, session, &request, out);
                return Some((session, request, reply));
            }
        }
        None
    }

    /// Returns the indexes of the writes that can be accepted next. A session's writes stay in order.
    pub fn next_adrift(&self) -> SmallVec<[u16; 4]> {
        let is_next = |(at, (session, _)): &(usize, &(OwnerId, Request))| {
            self.leader.is_alive(*session) && !self.adrift[..*at].iter().any(|before| before.0 == *session)
        };
        self.adrift.iter().enumerate().filter(is_next).map(|(at, _)| at as u16).collect()
    }

    /// Makes the standalone server accept a write whose connection has closed. No reply is sent.
    pub(crate) fn accept_adrift_write(&mut self, at: usize, out: &mut Effects<Sent>) -> (OwnerId, Request, Reply) {
        let (session, request) = self.adrift.remove(at);
        let reply = self.decide(LEADER, session, &request, out);
        (session, request, reply)
    }

    /// Makes the leader execute and commit a request. `answers` is the follower that will reply once it has applied the
    /// commit, or `LEADER` if no follower will.
    fn decide(&mut self, answers: u8, session: OwnerId, request: &Request, out: &mut Effects<Sent>) -> Reply {
        let mut counters =
            if self.followers.is_empty() { SmallVec::new() } else { commit::counters(&self.leader, request) };
        let reply = out.of_server(|out| self.leader.execute(session, request, out));
        if reply.result.is_err() {
            counters.clear();
        }
        if *request == Request::OpenSession && self.owner(session) != LEADER {
            self.leader.disconnect(session);
        }
        if request.is_write() && *request != Request::Sync {
            let write = |connected| Commit::Write { session, request: request.clone(), connected };
            self.commit_to_followers(answers, &counters, write);
        }
        if *request == Request::CloseSession {
            self.forget_owner(session);
        }
        reply
    }

    fn commit_to_followers(&mut self, answers: u8, counters: &[(Text, i32)], commit: impl Fn(bool) -> Commit) {
        let zxid = self.leader.last_zxid();
        for (at, follower) in self.followers.iter_mut().enumerate() {
            follower.behind.push(Sending::applied(commit(at + 1 == answers as usize), zxid, counters));
        }
    }

    /// Deletes an empty container.
    pub(crate) fn sweep_container(&mut self, at: usize, out: &mut Effects<Sent>) {
        let path = self.leader.sweepable()[at];
        out.of_server(|out| self.leader.sweep(path, out));
        self.commit_to_followers(LEADER, &[], |_| Commit::Sweep(path));
    }

    /// Elects a new leader, or restarts a standalone server. Every server then has all commits. Requests in flight to
    /// the leader, connections and watches are lost. Every session gets a fresh timeout, which revives one that was
    /// marked as closing.
    pub fn elect(&mut self) {
        self.leader.restart();
        self.owners.clear();
        self.adrift.clear();
        for follower in &mut self.followers {
            *follower = Follower { zookeeper: self.leader.replica(), behind: Vec::new(), forwarded: Vec::new() };
        }
    }

    /// Makes a follower drop out and resynchronise with the leader. It then has all commits, and has lost its
    /// connections and forwarded requests.
    pub fn resync(&mut self, server: u8, quirks: Quirks) {
        let mut zookeeper = self.leader.replica();
        let follower = &mut self.followers[server as usize - 1];
        if quirks.resync_trusts_zxid {
            // The follower has recorded the last zxid before receiving the transactions up to it (ZOOKEEPER-2355).
            zookeeper = std::mem::take(follower).zookeeper;
            zookeeper.restart();
            zookeeper.claim_zxid(self.leader.last_zxid());
        }
        self.followers[server as usize - 1] = Follower { zookeeper, behind: Vec::new(), forwarded: Vec::new() };
    }

    /// Restores the canonical order of the contents after ids were renamed.
    pub fn normalise(&mut self) {
        self.leader.normalise();
        self.followers.iter_mut().for_each(|f| f.zookeeper.normalise());
        self.owners.order();
        self.adrift.order_by_key(|adrift| adrift.0);
    }
}

impl VisitIds for Ensemble {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.leader.names(visit);
        self.followers.names(visit);
        for (session, _) in &mut self.owners {
            visit(Id::Owner(session));
        }
        for (session, request) in &mut self.adrift {
            visit(Id::Owner(session));
            request.names(visit);
        }
    }
}
