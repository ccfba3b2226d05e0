//! Binds a node's canonical ids to the concrete ids of a world, for symmetry reduction.
//!
//! A node knows ids only by rank: sequence numbers are 0, 1, 2 … in ascending order, foreign owners are 1, 2 … in order
//! of appearance, and its own client is 0. A client in a world is a node plus a [`Bind`] with the concrete ids.
//! Renumbering a world therefore changes only bindings.

use overtake_base::sort::Sort;
use smallvec::SmallVec;

use crate::names::{GONE, Id, PER_CLIENT, VisitIds, slot_of, who};

/// The slot by which a client refers to itself, so that equal clients in different slots compare equal.
pub const OWN: usize = 0xFFF;

/// The concrete values of a node's ids.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub struct Bind {
    /// Sequence numbers, ascending except where [`GONE`].
    pub seq: SmallVec<[i32; 4]>,
    /// Zxids, ascending.
    pub zxid: SmallVec<[u32; 2]>,
    /// Slots of foreign owners, in order of appearance.
    pub who: SmallVec<[u16; 2]>,
}

// `SmallVec::clone` copies one element at a time.
impl Clone for Bind {
    fn clone(&self) -> Self {
        let Self { seq, zxid, who } = self;
        Self { seq: SmallVec::from_slice(seq), zxid: SmallVec::from_slice(zxid), who: SmallVec::from_slice(who) }
    }
}

/// An element of the merged order of old and new ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Item<T> {
    /// The node's id with this rank.
    Local(usize),
    /// An id that the observation introduces.
    New(T),
}

/// The ids of a node and of an observation, merged in order.
#[derive(Clone, Debug, Default)]
pub(super) struct Merged {
    pub seq: Vec<Item<i32>>,
    pub zxid: Vec<Item<u32>>,
    /// Foreign slots: the node's, then the new ones.
    pub who: Vec<u16>,
}

/// Merges new values into the bound ones. A bound id that is `gone` keeps its position among the bound ids, and
/// compares as smaller than every new value.
fn merge<T: Copy + Ord>(bound: &[T], gone: Option<T>, mut new: Vec<T>) -> Vec<Item<T>> {
    new.order();
    new.dedup();
    new.retain(|v| !bound.contains(v));
    let mut items: Vec<Item<T>> = (0..bound.len()).map(Item::Local).collect();
    for value in new {
        let larger = |item: &Item<T>| match item {
            Item::Local(i) => Some(bound[*i]) != gone && bound[*i] > value,
            Item::New(_) => false,
        };
        let at = items.iter().position(larger).unwrap_or(items.len());
        items.insert(at, Item::New(value));
    }
    items
}

impl Merged {
    pub fn new(bind: &Bind, obs: &mut impl VisitIds) -> Self {
        let (mut seq, mut zxid) = (Vec::new(), Vec::new());
        let mut slots: Vec<u16> = bind.who.to_vec();
        obs.names(&mut |name| match name {
            Id::Sequence(v) => seq.push(*v),
            Id::Zxid(v) if *v != 0 => zxid.push(*v),
            Id::Zxid(_) => {}
            Id::Owner(w) => {
                let slot = slot_of(*w) as u16;
                if slot != OWN as u16 && !slots.contains(&slot) {
                    slots.push(slot);
                }
            }
        });
        Self { seq: merge(&bind.seq, Some(GONE), seq), zxid: merge(&bind.zxid, None, zxid), who: slots }
    }

    /// The rank of a concrete id in the merged order.
    fn rank<T: Copy + PartialEq>(items: &[Item<T>], bound: &[T], value: T) -> usize {
        let found = items.iter().position(|item| match item {
            Item::Local(i) => bound[*i] == value,
            Item::New(v) => *v == value,
        });
        found.expect("every name of the observation is in the order")
    }

    /// Replaces concrete ids with their ranks.
    pub fn encode(&self, bind: &Bind, obs: &mut impl VisitIds) {
        obs.names(&mut |name| match name {
            Id::Sequence(v) => *v = Self::rank(&self.seq, &bind.seq, *v) as i32,
            Id::Zxid(v) if *v != 0 => *v = 1 + Self::rank(&self.zxid, &bind.zxid, *v) as u32,
            Id::Zxid(_) => {}
            Id::Owner(w) => {
                let slot = slot_of(*w) as u16;
                let local = self.who.iter().position(|s| *s == slot).map_or(0, |i| i + 1);
                *w = who(local, (*w % PER_CLIENT) as usize);
            }
        });
    }
}
