//! Coming back to a session with another connection.

use overtake_recipes::{AddWatchMode, EventKind};

use super::ZooKeeper;
use super::protocol::{Notification, WatchTable};
use super::watches::{Mode, Table};
use crate::names::{OwnerId, Text};

/// The reason why a server refuses a reconnecting client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Refused {
    /// The session is closing, closed, expired or unknown. The reply has timeout 0 and id 0, and the client treats the
    /// session as expired.
    SessionOver,
    /// The client has seen later transactions than this server. The socket is closed without a reply, and the client
    /// tries another server.
    ClientAhead,
}

impl ZooKeeper {
    /// Closes a session's older connection, as a connect request does before any check, even of the password. Returns
    /// whether there was one, in which case its client must be notified.
    pub fn take_over(&mut self, session: OwnerId) -> bool {
        let older = self.is_connected(session);
        self.disconnect(session);
        older
    }

    /// Reconnects the session and restores the client's watches, given the zxid of its last reply. Events for missed
    /// changes go to `out` and precede the reply; the other watches are set again. An empty list models a client that
    /// sends no `setWatches`.
    ///
    /// The tables are processed in the order of [`WatchTable`], and the paths of a table in the order given. An older
    /// connection is [taken over](Self::take_over).
    ///
    /// # Errors
    /// If the server refuses the client. Nothing changes then, except that [`Refused::SessionOver`] closes an older
    /// connection.
    ///
    /// # Panics
    /// If a zxid must be compared in a world that does not track zxids.
    pub fn reconnect(
        &mut self,
        session: OwnerId,
        watches: &[(WatchTable, Text)],
        relative_zxid: u32,
        out: &mut Vec<Notification>,
    ) -> Result<(), Refused> {
        if relative_zxid > self.last_zxid {
            return Err(Refused::ClientAhead);
        }
        self.take_over(session);
        match self.session_mut(session) {
            Some(session) if !session.closing => session.connected = true,
            _ => return Err(Refused::SessionOver),
        }
        self.set_watches(session, watches, relative_zxid, out);
        Ok(())
    }

    /// `setWatches2` of a session that has a connection.
    pub fn set_watches(
        &mut self,
        session: OwnerId,
        watches: &[(WatchTable, Text)],
        relative_zxid: u32,
        out: &mut Vec<Notification>,
    ) {
        use WatchTable::{Child, Data, Exist, Persistent, Recursive};
        for table in [Data, Exist, Child, Persistent, Recursive] {
            for (_, path) in watches.iter().filter(|(t, _)| *t == table) {
                self.set_watch(session, table, *path, relative_zxid, out);
            }
        }
    }

    /// One path of `setWatches2`.
    fn set_watch(
        &mut self,
        session: OwnerId,
        table: WatchTable,
        path: Text,
        relative_zxid: u32,
        out: &mut Vec<Notification>,
    ) {
        let node = self.node(path);
        let missed = match (table, node) {
            (WatchTable::Data | WatchTable::Child, None) => Some(EventKind::Deleted),
            (WatchTable::Data, Some(stat)) => {
                self.is_later(stat.mzxid, relative_zxid).then_some(EventKind::DataChanged)
            }
            (WatchTable::Child, Some(stat)) => {
                self.is_later(stat.pzxid, relative_zxid).then_some(EventKind::ChildrenChanged)
            }
            (WatchTable::Exist, Some(_)) => Some(EventKind::Created),
            (WatchTable::Exist, None) => None,
            // Whatever happened while away is lost.
            (WatchTable::Persistent | WatchTable::Recursive, _) => None,
        };
        if let Some(kind) = missed {
            out.push(Notification { session, kind, path });
            return;
        }
        match table {
            WatchTable::Data | WatchTable::Exist => {
                self.watch(session, path, Table::Data, Mode::OneShot);
            }
            WatchTable::Child => self.watch(session, path, Table::Child, Mode::OneShot),
            WatchTable::Persistent => self.add_watch(session, path, AddWatchMode::Persistent),
            WatchTable::Recursive => {
                self.add_watch(session, path, AddWatchMode::PersistentRecursive);
            }
        }
    }

    fn is_later(&self, zxid: u32, than: u32) -> bool {
        assert!(
            self.config.track_zxids,
            "a client reconnects with data or child watches, which compares zxids, but this world does \
             not track them: set `track_zxids`"
        );
        zxid > than
    }
}
