//! Merging nodes whose memory never repeats: each history is a node of its own, so all that is known of what goes on alike is what was seen of it.
//!
//! Nodes are merged one after another into the first class of which they contradict nothing, with all that follows from it: where both have
//! observed the same, they have come to the same class. Parting them by the classes that they lead to would not end, since there are always nodes
//! of which nothing is known yet, and these would belong to several classes.

use rustc_hash::FxHashMap;

use crate::automaton::table::NodeId;

/// What a node does on a label, and where that leads.
type Known = FxHashMap<u32, (u32, NodeId)>;

/// A label, what the node does on it and where that leads, and the place of the edge among the node's.
type Edge = (u32, (u32, NodeId), u32);

/// The class of each node. `Err`: a node, and two of its edges that look alike and lead to different places.
pub fn merge<E: Iterator<Item = Edge>>(
    shapes: &[u32],
    edges: impl Fn(usize) -> E,
) -> Result<Vec<NodeId>, (NodeId, usize, usize)> {
    let mut merge = Merge::new(shapes);
    for node in 0..shapes.len() {
        let mut first = FxHashMap::default();
        for (label, (deed, to), at) in edges(node) {
            let before = *first.entry(label).or_insert(at);
            if !merge.observe(node as NodeId, label, deed, to) {
                return Err((node as NodeId, before as usize, at as usize));
            }
        }
    }
    Ok(merge.all())
}

/// Classes in the making: each node points to an earlier one of its class, or to itself.
struct Merge<'s> {
    shapes: &'s [u32],
    to: Vec<NodeId>,
    known: Vec<Known>,
    /// What was done since the last time that all was well.
    done: Vec<Done>,
}

enum Done {
    Joined(NodeId),
    Learnt(NodeId, u32),
}

impl<'s> Merge<'s> {
    /// Each node is a class of its own. `shapes` tells what can be seen of a node.
    fn new(shapes: &'s [u32]) -> Self {
        let known = vec![Known::default(); shapes.len()];
        Self { shapes, to: (0..shapes.len() as NodeId).collect(), known, done: Vec::new() }
    }

    /// The first node of the node's class.
    fn first(&self, mut node: NodeId) -> NodeId {
        while self.to[node as usize] != node {
            node = self.to[node as usize];
        }
        node
    }

    /// A node was seen to do something. `false`: that contradicts what it was seen to do before.
    fn observe(&mut self, node: NodeId, label: u32, deed: u32, to: NodeId) -> bool {
        let first = self.first(node) as usize;
        match self.known[first].get(&label).copied() {
            None => self.known[first].insert(label, (deed, to)).is_none(),
            Some((other, before)) => other == deed && self.join(before, to),
        }
    }

    /// Makes two nodes one, with all that follows. `false`, and nothing is changed: they were seen to differ.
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
            for (label, (deed, to)) in known {
                match self.known[one as usize].get(&label) {
                    Some((other, _)) if *other != deed => return self.undo(),
                    Some((_, other)) => open.push((*other, to)),
                    None => {
                        self.known[one as usize].insert(label, (deed, to));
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

    /// Joins what contradicts nothing, the nodes that were met first before the others.
    fn all(mut self) -> Vec<NodeId> {
        let mut classes: FxHashMap<u32, Vec<NodeId>> = FxHashMap::default();
        for node in 0..self.shapes.len() as NodeId {
            if self.first(node) != node {
                continue;
            }
            let alike = classes.entry(self.shapes[node as usize]).or_default();
            if !alike.iter().any(|&class| self.join(class, node)) {
                alike.push(node);
            }
        }
        (0..self.shapes.len() as NodeId).map(|node| self.first(node)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loop_is_found_and_a_last_round_is_told_apart() {
        // Rounds of two steps; the third ends. Of the last nothing but its looks is known.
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
