//! Setting a server up from outside, for scenarios and tests.

use overtake_recipes::CreateMode;

use super::ZooKeeper;
use super::tree::{Kind, Node};
use crate::names::Text;

/// The permission bits that apply to all clients.
pub mod permissions {
    /// Read the data and list the children.
    pub const READ: u8 = 1;
    /// Set the data.
    pub const WRITE: u8 = 2;
    /// Create children.
    pub const CREATE: u8 = 4;
    /// Delete children.
    pub const DELETE: u8 = 8;
    /// Change the permissions.
    pub const ADMIN: u8 = 16;
    /// All permissions, which is the default.
    pub const ALL: u8 = 31;
}

impl ZooKeeper {
    /// Adds a node to the tree. This uses no new zxid (the node gets the last one) and fires no watch, but the parent
    /// counts it like any create.
    ///
    /// # Panics
    /// If the mode is ephemeral or sequential, the node exists, or the parent is missing.
    pub fn seed_node(&mut self, path: Text, data: Option<Text>, mode: CreateMode) {
        let kind = match mode {
            CreateMode::Persistent => Kind::Persistent,
            CreateMode::Container => Kind::Container,
            _ => panic!("{path}: an ephemeral or sequential node needs a session to create it"),
        };
        let parent_path = path.parent().unwrap_or(path);
        let parent = self.seeded(parent_path);
        assert!(self.find(path).is_none(), "{path} is in the tree already");
        let zxid = self.last_zxid;
        let parent = &mut self.nodes[parent];
        parent.children += 1;
        parent.counter += 1;
        parent.pzxid = zxid;
        self.insert(Node::new(path, data, kind, zxid));
    }

    /// Adds `/zookeeper`, `/zookeeper/config` and `/zookeeper/quota` to a fresh server.
    ///
    /// # Panics
    /// If they exist already.
    pub fn seed_system_nodes(&mut self) {
        for path in ["/zookeeper", "/zookeeper/config", "/zookeeper/quota"] {
            self.seed_node(Text::new(path), Some(Text::new("")), CreateMode::Persistent);
        }
        for path in ["/", "/zookeeper"] {
            let at = self.seeded(Text::new(path));
            // A real server does not count these creates.
            self.nodes[at].counter = 0;
            self.nodes[at].set_data(Some(Text::new("")));
        }
    }

    /// Sets the counter from which a node's sequential children are named. The counter is treated as an id from then
    /// on, so renumbering gives no special meaning to the last values before an overflow.
    ///
    /// # Panics
    /// If the node does not exist.
    pub fn set_counter(&mut self, path: Text, value: i32) {
        let at = self.seeded(path);
        self.nodes[at].counter = value;
        self.nodes[at].sequential = true;
    }

    /// Sets the data version of a node.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn set_version(&mut self, path: Text, value: i32) {
        let at = self.seeded(path);
        self.nodes[at].version = value;
    }

    /// Sets a node's permissions for all clients.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn set_permissions(&mut self, path: Text, permissions: u8) {
        let at = self.seeded(path);
        self.nodes[at].permissions = permissions;
    }

    fn seeded(&self, path: Text) -> usize {
        self.find(path).unwrap_or_else(|| panic!("{path} is not in the tree: seed its parents first"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::Config;
    use super::*;

    #[test]
    fn a_seeded_node_is_counted_like_a_created_one_but_takes_no_zxid() {
        let (mut server, parent) = (ZooKeeper::new(Config { track_zxids: true }), Text::new("/q"));
        server.seed_node(parent, None, CreateMode::Persistent);
        server.seed_node(Text::new("/q/a"), None, CreateMode::Persistent);
        assert_eq!((server.counter(parent), server.node(parent).unwrap().children, server.last_zxid()), (1, 1, 0));
    }

    #[test]
    #[should_panic(expected = "seed its parents first")]
    fn parents_are_seeded_first() {
        let mut server = ZooKeeper::new(Config::default());
        server.seed_node(Text::new("/q/n"), None, CreateMode::Persistent);
    }

    #[test]
    #[should_panic(expected = "needs a session")]
    fn nobody_owns_a_seeded_node() {
        let mut server = ZooKeeper::new(Config::default());
        server.seed_node(Text::new("/q"), None, CreateMode::Ephemeral);
    }
}
