//! The resource that a lock protects. It compares the fencing token of each write with the latest one.

use std::hash::{Hash, Hasher};

use smallvec::SmallVec;

use super::client::ClientState;
pub use crate::fenced_write::{Effect, Token};
use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::program::{Automaton, Observation, Operation};
use overtake_base::access_log;

/// The resource's replies in flight to a client: for each pending write, whether it was accepted, or `None` if the
/// write has not arrived.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Receipts(SmallVec<[Option<bool>; 4]>);

/// Without the length: hashes decide which of several shortest counterexamples is told, and most worlds have no resource.
impl Hash for Receipts {
    fn hash<H: Hasher>(&self, state: &mut H) {
        Hash::hash_slice(&self.0, state);
    }
}

impl ClientState {
    /// Which of the open writes is at the position. Positions move as other operations end.
    fn nth_write(&self, automaton: &Automaton, pos: u8) -> usize {
        automaton.state(self.node).ops[..pos.into()].iter().filter(|op| matches!(op, Operation::Effect(_))).count()
    }

    /// Whether the write at the position was taken, if the answer is on its way.
    pub(super) fn receipt(&self, automaton: &Automaton, pos: u8) -> Option<bool> {
        *self.receipts.0.get(self.nth_write(automaton, pos))?
    }

    /// Puts the answer to the write at the position on its way.
    pub(super) fn send_receipt(&mut self, automaton: &Automaton, pos: u8, taken: bool) {
        let nth = self.nth_write(automaton, pos);
        self.receipts.0.resize(self.receipts.0.len().max(nth + 1), None);
        self.receipts.0[nth] = Some(taken);
    }

    /// Takes that answer off its way, for the program to observe.
    pub(super) fn take_receipt(&mut self, automaton: &Automaton, pos: u8) -> Observation {
        let taken = self.receipts.0.remove(self.nth_write(automaton, pos)).expect("the write is answered");
        while self.receipts.0.last() == Some(&None) {
            self.receipts.0.pop();
        }
        Observation::Written(pos, taken)
    }
}

/// A grant of the lock. Only properties use it; the resource itself sees only tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Grant {
    session: OwnerId,
    path: Text,
    /// The transaction that created the lock node.
    czxid: u32,
}

/// The resource, with the history that properties need: the lock nodes in the order of their creation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Resource {
    /// The latest token of each kind that was taken.
    latest: Vec<Token>,
    /// Every sequential node that was created, the oldest first.
    grants: Vec<Grant>,
    /// The latest grant whose write was taken.
    writer: Option<Grant>,
    /// The first write of an earlier holder that was taken after one of a later holder.
    overtaken: Option<(Text, Text)>,
    /// A holder of the latest grant that has written was refused.
    refused: Option<Text>,
    /// A write has come by a node that no sequential create has made.
    pub(super) has_unjudged: bool,
}

impl Resource {
    /// Records the creation of a sequential node.
    pub fn created(&mut self, session: OwnerId, path: Text, czxid: u32) {
        self.grants.push(Grant { session, path, czxid });
    }

    /// Applies a write and returns `true`, or rejects it if a later token of the same kind was accepted before. A write
    /// whose lock node was not created as a sequential node is left out of the history that properties check.
    pub fn write(&mut self, effect: &Effect) -> bool {
        let kind = std::mem::discriminant(&effect.token);
        let latest = self.latest.iter_mut().find(|t| std::mem::discriminant(*t) == kind);
        let named = |g: &&Grant| g.path == effect.path;
        let own = self.grants.iter().rev().filter(named).find(|g| g.session == effect.session);
        // A holder by a node that somebody else made for it.
        let grant = own.or_else(|| self.grants.iter().rev().find(named)).copied();
        self.has_unjudged |= grant.is_none();
        let is_latest = |g: Grant| self.writer.is_none_or(|w| w.czxid <= g.czxid);
        match latest {
            Some(latest) if *latest > effect.token => {
                if grant.is_some_and(is_latest) && self.refused.is_none() {
                    self.refused = Some(effect.path);
                }
                return false;
            }
            Some(latest) => *latest = effect.token,
            None if effect.token != Token::None => self.latest.push(effect.token),
            None => {}
        }
        if let Some(grant) = grant {
            match self.writer {
                Some(later) if later.czxid > grant.czxid => {
                    self.overtaken.get_or_insert((grant.path, later.path));
                }
                _ => self.writer = Some(grant),
            }
        }
        true
    }

    /// Whether a holder's write has been accepted.
    pub fn was_written(&self) -> bool {
        self.writer.is_some()
    }

    /// If an earlier holder's write was accepted after a later holder's, returns their lock nodes in that order.
    pub fn overtaken(&self) -> Option<(Text, Text)> {
        access_log::writes();
        self.overtaken
    }

    /// The lock node of a holder whose write was rejected although no later holder had written.
    pub fn wrongly_refused(&self) -> Option<Text> {
        access_log::writes();
        self.refused
    }

    /// The zxids of the transactions that created the node at this path, oldest first. There can be several if its
    /// parent was recreated.
    pub fn births(&self, path: Text) -> impl Iterator<Item = u32> + '_ {
        self.grants.iter().filter(move |g| g.path == path).map(|g| g.czxid)
    }
}

impl VisitIds for Grant {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Owner(&mut self.session));
        self.path.names(visit);
        visit(Id::Zxid(&mut self.czxid));
    }
}

impl VisitIds for Resource {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.latest.names(visit);
        self.grants.names(visit);
        self.writer.names(visit);
        if let Some((earlier, later)) = &mut self.overtaken {
            earlier.names(visit);
            later.names(visit);
        }
        self.refused.names(visit);
    }
}
