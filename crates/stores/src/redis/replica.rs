//! An asynchronous replica, which takes over when the master fails.
//!
//! Replication lag matters only in a failover. The fault is therefore a step in which the replica falls behind, and its
//! data is kept from that step on.

use super::turn::{Done, Turn, Within, positive};
use super::{DATABASES, Item, Redis};
use crate::shared_map::SharedMap;
use overtake_base::names::{Data, Id, VisitIds};

/// What each database holds.
pub(super) type Databases = [SharedMap<Data, Item>; DATABASES];

/// The replica of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Replica {
    /// There is no replica, or it never takes over.
    #[default]
    None,
    /// It has all that the master has.
    Follows,
    /// It has this, and gets nothing more.
    Lags(Box<Databases>),
}

impl Redis {
    /// Adds a replica. In a [`NodeLoss`](overtake_base::fault::Fault::NodeLoss) fault, it falls behind and the master
    /// then fails. The writes in between are lost, even if they were acknowledged.
    #[must_use]
    pub fn with_replica(mut self) -> Self {
        self.replica = Replica::Follows;
        self.first_config = self.config.clone();
        self
    }

    /// Whether it has a replica.
    pub fn has_replica(&self) -> bool {
        self.replica != Replica::None
    }

    /// Whether something was written that the replica has not got.
    pub(super) fn is_ahead(&self) -> bool {
        matches!(&self.replica, Replica::Lags(databases) if **databases != self.databases)
    }

    pub(super) fn falls_behind(&mut self) {
        self.replica = Replica::Lags(Box::new(self.databases.clone()));
    }

    /// The replica takes over, and is followed by another one. All connections were the master's, as were scripts, and
    /// settings that were changed while it ran. `loses`: it has not got the rest before the master failed.
    pub(super) fn fails_over(&mut self, loses: bool) {
        match std::mem::replace(&mut self.replica, Replica::Follows) {
            Replica::Lags(databases) if loses => self.databases = *databases,
            _ => {}
        }
        self.transient.deadlines = None;
        self.scripts.clear();
        self.config = self.first_config.clone();
        self.waiting.clear();
        for connection in &mut self.connections {
            (connection.is_cut, connection.is_ahead) = (true, false);
        }
    }

    /// A key has expired at the master. What the replica has under it is as old, or older.
    pub(super) fn expires_at_replica(&mut self, db: usize, key: &Data, deadline: i64) {
        if let Replica::Lags(databases) = &mut self.replica
            && databases[db].get(key).and_then(|item| item.deadline).is_some_and(|until| until <= deadline)
        {
            databases[db].remove(key);
        }
    }
}

/// `WAIT`: how many replicas have what was written before the connection's last command, be it one that reads. (From
/// version 7.2 on only what the connection has written itself.)
pub(super) fn wait(turn: &mut Turn<'_>) -> Done {
    let (wanted, millis) = (positive(&turn.words[1])?, positive(&turn.words[2])?);
    if turn.is_on_port() && !turn.redis.has_replica() {
        let until = (millis > 0).then(|| turn.redis.now.saturating_add(millis));
        return if wanted == 0 { Ok(0usize.into()) } else { turn.waits(&[], until, 0usize.into()) };
    }
    if wanted > 1 && millis == 0 && turn.within == Within::Nothing {
        return turn.unsupported("WAIT for more than one replica");
    }
    if !turn.redis.has_replica() {
        // Without failovers the replica is always up to date.
        return Ok(1usize.into());
    }
    let is_ahead = turn.connection().is_ahead;
    let has = usize::from(!is_ahead);
    if millis > 0 || wanted <= has as i64 || turn.within != Within::Nothing {
        return Ok(has.into());
    }
    // It is answered when the replica has got everything, or never.
    turn.redis.replica = Replica::Follows;
    turn.redis.connections.iter_mut().for_each(|connection| connection.is_ahead = false);
    Ok(1usize.into())
}

impl VisitIds for Replica {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if let Self::Lags(databases) = self {
            databases.iter_mut().for_each(|items| items.names(visit));
        }
    }
}
