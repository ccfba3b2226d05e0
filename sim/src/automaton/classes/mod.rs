//! The quotient of the table under behavioural equivalence: equivalent nodes are one state to the world.
//!
//! [`Learner`] finds the classes by partition refinement. This module maps between nodes and classes
//! during a search. An id of a node is *live* if it can affect behaviour, and *dead* otherwise. See `ARCHITECTURE.md`
//! for the soundness argument.

mod label;
mod placements;
mod refine;

use std::hash::BuildHasher;
use std::sync::Mutex;
use std::sync::atomic::Ordering;

use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use self::refine::Learner;
use crate::automaton::bind::Bind;
use crate::automaton::table::{NodeId, Table};
use crate::bounds::MAX_EXPLORED_MEMBERS;
use crate::names::{GONE, Id, PER_CLIENT, VisitIds, slot_of, who};
use crate::runner::state::ProgramState;

/// The first placeholder slot for dead owners.
const NOBODY: u16 = 0xF00;

/// How much work to spend on finding equivalence classes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// About as much as the search is likely to save.
    Quick,
    /// Enough to minimise the classes regardless of discovery order, so that counts are comparable.
    Thorough,
}

/// The live ids of a node, in the order that its class shares.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Live {
    seq: SmallVec<[u8; 6]>,
    zxid: SmallVec<[u8; 2]>,
    who: SmallVec<[u8; 2]>,
}

/// A node's membership in a class.
#[derive(Clone, Debug)]
struct Member {
    class: NodeId,
    live: Live,
}

/// An equivalence class.
struct Class {
    key: ProgramState,
    print: u64,
    /// The member on which the search takes the steps of the class.
    representative: NodeId,
    live: Live,
}

/// The learnt classes of a table, and those that a search has added since.
pub(super) struct Classes {
    members: Vec<Member>,
    classes: boxcar::Vec<Class>,
    /// Nodes discovered after learning. Each is a singleton class.
    new: Mutex<FxHashMap<NodeId, Member>>,
    /// The table's run count when learning ended.
    runs: u64,
    assumed: usize,
}

/// The observable state of a node, with ids ranked among the live ones only.
fn key_of(table: &Table, node: NodeId, live: &Live) -> ProgramState {
    let naming = table.naming();
    let mut key = table.nodes[node as usize].key.seen();
    let place = |list: &[u8], at: usize| list.iter().position(|v| usize::from(*v) == at).expect("what is seen matters");
    key.names(&mut |name| match name {
        Id::Sequence(v) if !naming.literal_numbers => *v = place(&live.seq, *v as usize) as i32,
        Id::Zxid(v) if !naming.literal_numbers && *v != 0 => *v = 1 + place(&live.zxid, *v as usize - 1) as u32,
        Id::Owner(w) if !naming.literal_owners && slot_of(*w) > 0 => {
            *w = who(1 + place(&live.who, slot_of(*w) - 1), (*w % PER_CLIENT).into());
        }
        _ => {}
    });
    key
}

impl Classes {
    /// Computes the classes. Returns `None` if a client cannot be checked or the budget runs out.
    ///
    /// With `assumes_equivalence`, only some members of each class are explored, and the rest are
    /// [assumed](Self::assumed) to be equivalent. Clients whose states never repeat need this.
    pub fn learn(table: &Table, effort: Effort, assumes_equivalence: bool) -> Option<Self> {
        let mut learner =
            Learner::new(table, effort, if assumes_equivalence { MAX_EXPLORED_MEMBERS.get() } else { usize::MAX });
        learner.settle().then(|| learner.into_classes())
    }

    /// The number of nodes assumed to be equivalent without being explored.
    pub fn assumed(&self) -> usize {
        self.assumed
    }

    fn add(&self, table: &Table, representative: NodeId, live: &Live) -> NodeId {
        let key = key_of(table, representative, live);
        let print = FxBuildHasher.hash_one(&key);
        self.classes.push(Class { key, print, representative, live: live.clone() }) as NodeId
    }

    pub fn len(&self) -> usize {
        self.classes.count()
    }

    /// Whether the table has gained an edge since learning ended.
    pub fn met_news(&self, table: &Table) -> bool {
        table.stats.runs.load(Ordering::Relaxed) != self.runs
    }

    pub fn node(&self, class: NodeId) -> &ProgramState {
        &self.classes[class as usize].key
    }

    pub fn print(&self, class: NodeId) -> u64 {
        self.classes[class as usize].print
    }

    /// Maps a node to its class.
    pub fn enter(&self, table: &Table, node: NodeId, bind: &Bind) -> (NodeId, Bind) {
        let pick = |member: &Member| {
            let Live { seq, zxid, who } = &member.live;
            let someone = |slot: u16| {
                if (NOBODY..super::bind::OWN as u16).contains(&slot) { super::bind::OWN as u16 } else { slot }
            };
            let bind = Bind {
                seq: seq.iter().map(|&i| bind.seq[i as usize]).collect(),
                zxid: zxid.iter().map(|&i| bind.zxid[i as usize]).collect(),
                who: who.iter().map(|&i| someone(bind.who[i as usize])).collect(),
            };
            (member.class, bind)
        };
        if let Some(member) = self.members.get(node as usize) {
            return pick(member);
        }
        let mut new = self.new.lock().expect("new memories");
        pick(new.entry(node).or_insert_with(|| {
            let history = &table.nodes[node as usize].history;
            let all = |len: usize| 0..len as u8;
            let live = Live {
                seq: all(history.seq.len()).collect(),
                zxid: all(history.zxid.len()).collect(),
                who: all(history.who.len()).collect(),
            };
            Member { class: self.add(table, node, &live), live }
        }))
    }

    /// Maps a class to its representative. Dead ids are bound to placeholders.
    pub fn leave(&self, table: &Table, class: NodeId, bind: &Bind) -> (NodeId, Bind) {
        let Class { representative, live, .. } = &self.classes[class as usize];
        let history = &table.nodes[*representative as usize].history;
        let mut whole = Bind {
            seq: history.seq.iter().map(|_| GONE).collect(),
            zxid: history.zxid.iter().map(|_| 0).collect(),
            who: (NOBODY..).take(history.who.len()).collect(),
        };
        live.seq.iter().zip(&bind.seq).for_each(|(&at, v)| whole.seq[at as usize] = *v);
        live.zxid.iter().zip(&bind.zxid).for_each(|(&at, v)| whole.zxid[at as usize] = *v);
        live.who.iter().zip(&bind.who).for_each(|(&at, v)| whole.who[at as usize] = *v);
        (*representative, whole)
    }
}
