//! Memories from which everything goes on in the same way are one state to the world.
//!
//! See *Classes* in `ARCHITECTURE.md` for the rule and why it is sound. [`Learner`](learn::Learner) finds the classes; here is what
//! a search does with them.

mod label;
mod merge;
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
use crate::names::{GONE, Id, PER_CLIENT, VisitIds, slot_of, who};
use crate::runner::state::NodeKey;

/// Memories of a class that are followed where there is no end to them.
const FOLLOWED: usize = 8;
/// Slots from here on stand for owners that do not matter.
const NOBODY: u16 = 0xF00;

/// How much may be done to find classes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// As much as a search will probably save by it.
    Quick,
    /// What it takes to have the fewest classes, whatever was met first: so their number can be compared.
    Thorough,
}

/// Which names of a memory matter, in the order that is common to its class.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Live {
    seq: SmallVec<[u8; 6]>,
    zxid: SmallVec<[u8; 2]>,
    who: SmallVec<[u8; 2]>,
}

/// To which class a memory belongs.
#[derive(Clone, Debug)]
struct Member {
    class: NodeId,
    live: Live,
}

/// A class as the world sees it.
struct Class {
    key: NodeKey,
    print: u64,
    /// The memory that stands for all.
    first: NodeId,
    live: Live,
}

/// What has been learnt of a table, and what a search adds to it.
pub(super) struct Classes {
    members: Vec<Member>,
    classes: boxcar::Vec<Class>,
    /// Memories that nothing had been learnt of: each is a class of its own.
    new: Mutex<FxHashMap<NodeId, Member>>,
    /// Runs of programs when this was learnt.
    runs: u64,
    alike: usize,
}

/// A key in which only the names that matter are counted.
fn key_of(table: &Table, node: NodeId, live: &Live) -> NodeKey {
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
    /// Finds out which memories go on in the same way. `takes_alike`: only some of each class are followed, and the others are taken to be
    /// like them ([`alike`](Self::alike)), since there is no end to memories that never repeat. `None` when a program broke a rule, or it
    /// takes too long.
    pub fn learn(table: &Table, effort: Effort, takes_alike: bool) -> Option<Self> {
        let mut learner = Learner::new(table, effort, if takes_alike { FOLLOWED } else { usize::MAX });
        learner.settle().then(|| learner.into_classes())
    }

    /// How many memories were taken to be like others, though nobody looked.
    pub fn alike(&self) -> usize {
        self.alike
    }

    fn add(&self, table: &Table, first: NodeId, live: &Live) -> NodeId {
        let key = key_of(table, first, live);
        let print = FxBuildHasher.hash_one(&key);
        self.classes.push(Class { key, print, first, live: live.clone() }) as NodeId
    }

    pub fn len(&self) -> usize {
        self.classes.count()
    }

    /// Whether something was observed since that no member of a class was tried on.
    pub fn met_news(&self, table: &Table) -> bool {
        table.stats.runs.load(Ordering::Relaxed) != self.runs
    }

    pub fn node(&self, class: NodeId) -> &NodeKey {
        &self.classes[class as usize].key
    }

    pub fn print(&self, class: NodeId) -> u64 {
        self.classes[class as usize].print
    }

    /// From a memory to its class.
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

    /// From a class to the memory that stands for it. Names that do not matter stand for nothing in the world.
    pub fn leave(&self, table: &Table, class: NodeId, bind: &Bind) -> (NodeId, Bind) {
        let Class { first, live, .. } = &self.classes[class as usize];
        let history = &table.nodes[*first as usize].history;
        let mut whole = Bind {
            seq: history.seq.iter().map(|_| GONE).collect(),
            zxid: history.zxid.iter().map(|_| 0).collect(),
            who: (NOBODY..).take(history.who.len()).collect(),
        };
        live.seq.iter().zip(&bind.seq).for_each(|(&at, v)| whole.seq[at as usize] = *v);
        live.zxid.iter().zip(&bind.zxid).for_each(|(&at, v)| whole.zxid[at as usize] = *v);
        live.who.iter().zip(&bind.who).for_each(|(&at, v)| whole.who[at as usize] = *v);
        (*first, whole)
    }
}
