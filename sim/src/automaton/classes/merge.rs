//! RPNI-style state merging (Oncina and García, 1992), for clients whose state is their history.
//!
//! The nodes form a prefix tree. Each is merged into the first compatible class, and successors under equal labels are
//! folded together recursively. A merge that meets a conflict is rolled back. Partition refinement would not converge
//! here: there are always unexplored leaves, which are compatible with several classes.

use rustc_hash::FxHashMap;

use crate::automaton::table::NodeId;

/// A node's output and target for each label.
type Known = FxHashMap<u32, (u32, NodeId)>;

/// A label, its output and target, and the edge's index in its node.
type Edge = (u32, (u32, NodeId), u32);

/// Returns the class of each node. `Err` holds a node and two of its edges that share a label but conflict.
pub fn merge<E: Iterator<Item = Edge>>(
    shapes: &[u32],
    edges: impl Fn(usize) -> E,
) -> Result<Vec<NodeId>, (NodeId, usize, usize)> {
    let mut merge = Merge::new(shapes);
    for node in 0..shapes.len() {
        let mut first = FxHashMap::default();
        for (label, (output, to), at) in edges(node) {
            let before = *first.entry(label).or_insert(at);
            if !merge.observe(node as NodeId, label, output, to) {
                return Err((node as NodeId, before as usize, at as usize));
            }
        }
    }
    Ok(merge.all())
}

/// A union-find structure with rollback. Each node points to an earlier node of its class, or to itself.
struct Merge<'s> {
    shapes: &'s [u32],
    to: Vec<NodeId>,
    known: Vec<Known>,
    /// The undo log of the current merge.
    done: Vec<Done>,
}

enum Done {
    Joined(NodeId),
    Learnt(NodeId, u32),
}

impl<'s> Merge<'s> {
    /// Starts with singleton classes. `shapes` identifies the observable state of each node.
    fn new(shapes: &'s [u32]) -> Self {
        let known = vec![Known::default(); shapes.len()];
        Self { shapes, to: (0..shapes.len() as NodeId).collect(), known, done: Vec::new() }
    }

    /// The representative of the node's class.
    fn first(&self, mut node: NodeId) -> NodeId {
        while self.to[node as usize] != node {
            node = self.to[node as usize];
        }
        node
    }

    /// Records an edge. Returns `false` if it conflicts with an earlier one.
    fn observe(&mut self, node: NodeId, label: u32, output: u32, to: NodeId) -> bool {
        let first = self.first(node) as usize;
        match self.known[first].get(&label).copied() {
            None => self.known[first].insert(label, (output, to)).is_none(),
            Some((other, before)) => other == output && self.join(before, to),
        }
    }

    /// Merges two nodes and folds their successors. On a conflict, rolls back and returns `false`.
    fn join(&mut self, one: NodeId, two: NodeId) -> bool {
        let mut open = vec![(one, two)];
        while let Some((one, two)) = open.pop() {
            let (one, two) = (self.first(one), self.first(two));
            let (one, two) = (one.min(two), one.max(two));
            if one == two {
                continue;
            }
            if self.shapes[one as usize] != self.shapes[two as usize] {
                return self.undo();
            }
            self.to[two as usize] = one;
            self.done.push(Done::Joined(two));
            let known: Vec<_> = self.known[two as usize].iter().map(|(label, known)| (*label, *known)).collect();
            for (label, (output, to)) in known {
                match self.known[one as usize].get(&label) {
                    Some((other, _)) if *other != output => return self.undo(),
                    Some((_, other)) => open.push((*other, to)),
                    None => {
                        self.known[one as usize].insert(label, (output, to));
                        self.done.push(Done::Learnt(one, label));
                    }
                }
            }
        }
        self.done.clear();
        true
    }

    fn undo(&mut self) -> bool {
        while let Some(done) = self.done.pop() {
            match done {
                Done::Joined(node) => self.to[node as usize] = node,
                Done::Learnt(node, label) => drop(self.known[node as usize].remove(&label)),
            }
        }
        false
    }

    /// Greedily merges compatible nodes, in order of discovery.
    fn all(mut self) -> Vec<NodeId> {
        let mut classes: FxHashMap<u32, Vec<NodeId>> = FxHashMap::default();
        for node in 0..self.shapes.len() as NodeId {
            if self.first(node) != node {
                continue;
            }
            let candidates = classes.entry(self.shapes[node as usize]).or_default();
            if !candidates.iter().any(|&class| self.join(class, node)) {
                candidates.push(node);
            }
        }
        (0..self.shapes.len() as NodeId).map(|node| self.first(node)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loop_is_folded_until_its_exit_is_known() {
        // A loop of two steps that exits in its third iteration. The last node has no known edges.
        let shapes = [0, 1, 0, 1, 0, 1, 2];
        let classes = |edges: NodeId| {
            let mut merge = Merge::new(&shapes);
            assert!((0..edges).all(|node| merge.observe(node, 0, 0, node + 1)));
            merge.all()
        };
        assert_eq!(classes(5), [0, 1, 0, 1, 0, 1, 6]);
        assert_eq!(classes(6), [0, 1, 2, 3, 4, 5, 6]);
    }
}
