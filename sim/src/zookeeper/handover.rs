//! Passes a tree on from one world to another.

use super::{Config, ZooKeeper};

impl ZooKeeper {
    /// Ends all sessions, which removes their ephemeral nodes and watches.
    pub(crate) fn end_sessions(&mut self) {
        while let Some(session) = self.sessions.first().map(|session| session.id) {
            self.apply_close(session, &mut Vec::new());
        }
    }

    /// Makes the nodes older than any transaction, like those that are [seeded](Self::seed_node).
    #[doc(hidden)]
    pub fn into_seed(mut self, config: Config) -> Self {
        self.nodes.iter_mut().for_each(|node| (node.czxid, node.mzxid, node.pzxid) = (0, 0, 0));
        Self { last_zxid: 0, config, ..self }
    }
}
