//! Sessions of an ensemble: where they are, how they move, and how they end.

use super::{Commit, Ensemble, Follower, Forwarded, LEADER, Sent};
use crate::names::{OwnerId, Text, slot_of};
#[cfg(doc)]
use crate::zookeeper::ZooKeeper;
use crate::zookeeper::{Refused, Request, WatchTable};

impl Ensemble {
    /// Opens a session that every server knows from the start, connected to the server.
    pub fn seed_session(&mut self, session: OwnerId, server: u8) {
        self.open_everywhere(session, server);
        for follower in &mut self.followers {
            follower.behind.clear();
        }
        for n in 1..=self.followers.len() {
            let zookeeper = &mut self.followers[n - 1].zookeeper;
            zookeeper.open_session(session);
            if n != server as usize {
                zookeeper.disconnect(session);
            }
        }
    }

    /// Opens a session at the leader for a process that has just started; followers learn of it as of any commit.
    pub fn open_session(&mut self, session: OwnerId) {
        self.open_everywhere(session, LEADER);
    }

    fn open_everywhere(&mut self, session: OwnerId, server: u8) {
        self.leader.open_session(session);
        if server != LEADER {
            self.leader.disconnect(session);
            self.set_owner(session, server);
        }
        self.commit_to_followers(LEADER, &[], |_| Commit::Write {
            session,
            request: Request::OpenSession,
            connected: false,
        });
    }

    /// The server that the leader has recorded for the session.
    pub fn owner(&self, session: OwnerId) -> u8 {
        self.owners.iter().find(|o| o.0 == session).map_or(LEADER, |o| o.1)
    }

    pub(super) fn set_owner(&mut self, session: OwnerId, server: u8) {
        self.forget_owner(session);
        if server != LEADER {
            let at = self.owners.partition_point(|o| o.0 < session);
            self.owners.insert(at, (session, server));
        }
    }

    pub(super) fn forget_owner(&mut self, session: OwnerId) {
        self.owners.retain(|o| o.0 != session);
    }

    /// Reconnects a client's session at a server. The leader revalidates the session and records the server.
    ///
    /// # Errors
    /// [`Refused::ClientAhead`] if the client has seen later transactions than this server. [`Refused::SessionOver`] if
    /// the session is closing or gone, which also closes an older connection.
    pub fn reconnect(
        &mut self,
        server: u8,
        session: OwnerId,
        watches: &[(WatchTable, Text)],
        last_zxid: u32,
        out: &mut Vec<Sent>,
    ) -> Result<(), Refused> {
        if self.is_behind(server, last_zxid) {
            return Err(Refused::ClientAhead);
        }
        if !self.leader.is_alive(session) {
            // An older connection of the session is cut all the same.
            self.leader.take_over(session);
            self.followers.iter_mut().for_each(|f| _ = f.zookeeper.take_over(session));
            return Err(Refused::SessionOver);
        }
        let mut events = Vec::new();
        let at = match server {
            LEADER => &mut self.leader,
            n => &mut self.followers[n as usize - 1].zookeeper,
        };
        if !at.is_known(session) {
            // This server has not applied the opening yet, so it has nothing to compare the client with.
            return Err(Refused::ClientAhead);
        }
        at.reconnect(session, watches, last_zxid, &mut events)?;
        // The server closes the older connection before it lets the session go on.
        self.adrift.retain(|adrift| adrift.0 != session);
        self.set_owner(session, server);
        out.extend(events.into_iter().map(Sent::Event));
        Ok(())
    }

    /// A deposed leader, now the first follower, expires a session by its own clock.
    pub fn propose_expiry(&mut self, session: OwnerId) {
        self.followers[0].forwarded.push(Forwarded::Expiry { session });
    }

    /// A client asks a follower to revalidate its session, and disconnects before the reply. The follower's request to
    /// the leader stays in flight (ZOOKEEPER-710).
    pub fn ask_and_leave(&mut self, server: u8, session: OwnerId) {
        self.followers[server as usize - 1].forwarded.push(Forwarded::Revalidation { session });
    }

    /// Drops the connections of the client at this slot, on whichever servers have them.
    pub fn disconnect_slot(&mut self, slot: usize) {
        self.leader.disconnect_slot(slot);
        self.followers.iter_mut().for_each(|f| f.disconnect(|session| slot_of(session) == slot));
    }

    /// Drops the connection of one session, on whichever server has it.
    pub(crate) fn disconnect(&mut self, session: OwnerId) {
        self.leader.disconnect(session);
        self.followers.iter_mut().for_each(|f| f.disconnect(|other| other == session));
    }

    /// As [`ZooKeeper::set_order_of_ends`], at every server.
    pub fn set_order_of_ends(&mut self, order: u8) {
        self.leader.set_order_of_ends(order);
        self.followers.iter_mut().for_each(|f| f.zookeeper.set_order_of_ends(order));
    }

    /// Like [`ZooKeeper::orders_of_end`], for the session that ends when the leader accepts the follower's oldest
    /// request (`accepts`), or when the follower applies its oldest commit. Returns 1 if no session ends.
    pub fn orders_of_end(&self, follower: u8, accepts: bool) -> u8 {
        let Follower { zookeeper, behind, forwarded } = &self.followers[usize::from(follower) - 1];
        let closes = |request: &Request| *request == Request::CloseSession;
        let ends = match (accepts, forwarded.first(), behind.first().map(|sending| &sending.commit)) {
            (true, Some(Forwarded::Write { session, request, .. }), _) if closes(request) => *session,
            (true, Some(Forwarded::Expiry { session }), _) => *session,
            (false, _, Some(Commit::Write { session, request, .. })) if closes(request) => *session,
            (false, _, Some(Commit::End(session))) => *session,
            _ => return 1,
        };
        let at = if accepts { &self.leader } else { zookeeper };
        at.orders_of_end(ends)
    }

    /// The leader commits the end of a session that it had marked.
    pub fn end_session(&mut self, session: OwnerId, out: &mut Vec<Sent>) {
        let connected = self.leader.is_connected(session);
        let mut events = Vec::new();
        self.leader.apply_close(session, &mut events);
        self.adrift.retain(|adrift| adrift.0 != session);
        // Its own connection is closed in the same step.
        events.retain(|e| e.session != session);
        out.extend(events.into_iter().map(Sent::Event));
        if connected {
            out.push(Sent::Closed(session));
        }
        self.forget_owner(session);
        self.commit_to_followers(LEADER, &[], |_| Commit::End(session));
    }
}
