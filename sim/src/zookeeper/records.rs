//! The nodes that outlive their sessions, as records.

use super::tree::{Kind, Node};
use super::{Request, Write, ZooKeeper};
use overtake_base::footprints::{Footprints, Writes};
use overtake_base::record::{Ignored, Life, Record, Shape};

impl ZooKeeper {
    /// A pattern that covers a node covers its descendants too.
    pub(crate) fn records(&self, ignored: &Ignored) -> Vec<Record> {
        let is_ignored = |node: &Node| {
            let mut paths = std::iter::successors(Some(node.path), |path| path.parent());
            !ignored.patterns().is_empty() && paths.any(|path| ignored.covers(&Ignored::path(path)))
        };
        let lasting = self.nodes.iter().filter(|node| node.kind.owner().is_none() && !is_ignored(node));
        let record = |node: &Node| {
            let is_parent = node.kind == Kind::Container || node.sequential || node.counter != 0;
            let life = if node.data_length == 0 { Life::EmptyNode { is_parent } } else { Life::Lasting };
            let value = Shape::string(&node.data.map(|data| ignored.text(data)).unwrap_or_default());
            let name = ignored.node(node.path);
            Record { group: name.clone(), name, value, life, is_cached: false }
        };
        lasting.map(record).collect()
    }

    /// The paths of the nodes that were created, deleted or set since `before`, ephemeral ones too.
    pub(crate) fn changed_paths(&self, before: &Self) -> Vec<String> {
        let differs =
            |node: &&Node, other: &Self| other.find(node.path).is_none_or(|at| other.nodes[at].data != node.data);
        let new = self.nodes.iter().filter(|node| differs(node, before));
        let old = before.nodes.iter().filter(|node| differs(node, self));
        new.chain(old).map(|node| Ignored::path(node.path)).collect()
    }

    /// Credits what has changed since `before` to the client at `slot`.
    pub(crate) fn note_writes(&self, before: &Self, slot: usize, request: &Request, footprints: &mut Footprints) {
        let Some(ignored) = footprints.ignored().cloned() else { return };
        let was_set = |node: &&Node| before.find(node.path).is_some_and(|at| before.nodes[at].version != node.version);
        let accepted = self.nodes.iter().filter(was_set).map(|node| Ignored::path(node.path)).collect();
        // A multi may test a version with another of its writes.
        let blind = match request {
            Request::Write(Write::SetData { path, version: None, .. } | Write::Delete { path, version: None }) => {
                Some(Ignored::path(*path))
            }
            _ => None,
        };
        let writes = Writes { accepted, blind: blind.iter().cloned().collect(), sought: blind.into_iter().collect() };
        footprints.record(slot, &before.records(&ignored), &self.records(&ignored), &writes);
    }
}
