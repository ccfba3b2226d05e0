//! Projects the edges of the table onto their live ids.

use std::collections::BTreeSet;

use overtake_base::sort::Sort;
use smallvec::SmallVec;

use super::Live;
use crate::automaton::table::{Edge, EdgeKey, NodeId};
use crate::client::observation::Observation;
use crate::names::{Id, PER_CLIENT, VisitIds, slot_of, who};

/// An input symbol: an observation, and the ranks of the live ids among the observed ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Label {
    pub obs: Observation,
    pub seq: SmallVec<[u8; 6]>,
    pub zxid: SmallVec<[u8; 2]>,
    /// The total numbers of sequence numbers, zxids and owners.
    pub all: [u8; 3],
}

/// The output of an edge: its effects, apart from its target.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Output {
    /// The origins of the target's live ids.
    pub live: Live,
    pub sent: SmallVec<[u8; 2]>,
    pub made: u8,
    pub silent: bool,
}

/// The sequence numbers, or the zxids, that are live or observed.
struct Order {
    /// Their positions in the merged order of the node and the observation.
    seen: SmallVec<[u8; 8]>,
}

impl Order {
    fn new(live: &[u8], own: &[u8], observed: &BTreeSet<u8>) -> Self {
        let mut seen: SmallVec<[u8; 8]> =
            live.iter().map(|&i| own[i as usize]).chain(observed.iter().copied()).collect();
        seen.order();
        seen.dedup();
        Self { seen }
    }

    fn rank(&self, place: u8) -> Option<u8> {
        self.seen.binary_search(&place).ok().map(|at| at as u8)
    }

    /// The origins of the target's live ids. Origins that are not yet live are added to `missing`.
    fn sources<const N: usize>(
        &self,
        live: &[u8],
        from: &[u8],
        own: &[u8],
        missing: &mut SmallVec<[u8; N]>,
    ) -> SmallVec<[u8; N]>
    where
        [u8; N]: smallvec::Array<Item = u8>,
    {
        let mut source = |&i: &u8| {
            let place = from[i as usize];
            self.rank(place).unwrap_or_else(|| {
                missing.push(own.iter().position(|p| *p == place).expect("a name of the node") as u8);
                0
            })
        };
        live.iter().map(&mut source).collect()
    }
}

/// Projects an edge, given the live ids of its source (`mine`) and its target (`next`). `Err` holds the source's ids
/// that must become live because they flow into `next`.
pub fn project(
    mine: &Live,
    next: &Live,
    numbers: bool,
    owners: bool,
    key: &EdgeKey,
    edge: &Edge,
) -> Result<(Label, NodeId, Output), Live> {
    let mut obs = key.obs.clone();
    let (mut seqs, mut zxids) = (BTreeSet::new(), BTreeSet::new());
    let mut whos: SmallVec<[u8; 8]> = mine.who.iter().copied().collect();
    obs.names(&mut |name| match name {
        Id::Sequence(v) if numbers => drop(seqs.insert(*v as u8)),
        Id::Zxid(v) if numbers && *v != 0 => drop(zxids.insert(*v as u8 - 1)),
        Id::Owner(w) if owners && slot_of(*w) > 0 => {
            let place = slot_of(*w) as u8 - 1;
            if !whos.contains(&place) {
                whos.push(place);
            }
        }
        _ => {}
    });
    let seq = Order::new(&mine.seq, &key.seq, &seqs);
    let zxid = Order::new(&mine.zxid, &key.zxid, &zxids);
    obs.names(&mut |name| match name {
        Id::Sequence(v) if numbers => *v = seq.rank(*v as u8).expect("observed").into(),
        Id::Zxid(v) if numbers && *v != 0 => *v = 1 + u32::from(zxid.rank(*v as u8 - 1).expect("observed")),
        Id::Owner(w) if owners && slot_of(*w) > 0 => {
            let place = slot_of(*w) as u8 - 1;
            let at = whos.iter().position(|p| *p == place).expect("observed");
            *w = who(at + 1, (*w % PER_CLIENT).into());
        }
        _ => {}
    });
    let places = |live: &[u8], own: &[u8], order: &Order| -> Vec<u8> {
        live.iter().map(|&i| order.rank(own[i as usize]).expect("it matters")).collect()
    };
    let label = Label {
        obs,
        seq: places(&mine.seq, &key.seq, &seq).into(),
        zxid: places(&mine.zxid, &key.zxid, &zxid).into(),
        all: [seq.seen.len() as u8, zxid.seen.len() as u8, whos.len() as u8],
    };
    let mut missing = Live::default();
    let mut owner = |&i: &u8| {
        let place = edge.who[i as usize];
        whos.iter().position(|p| *p == place).unwrap_or_else(|| {
            missing.who.push(place);
            0
        }) as u8
    };
    let owners = next.who.iter().map(&mut owner).collect();
    let live = Live {
        seq: seq.sources(&next.seq, &edge.seq, &key.seq, &mut missing.seq),
        zxid: zxid.sources(&next.zxid, &edge.zxid, &key.zxid, &mut missing.zxid),
        who: owners,
    };
    match missing == Live::default() {
        true => Ok((label, edge.to, Output { live, sent: edge.sent.clone(), made: edge.made, silent: edge.silent })),
        false => Err(missing),
    }
}

/// The dead ids whose positions differ between two edges with the same label.
pub fn differing(mine: &Live, owners: usize, a: &EdgeKey, b: &EdgeKey) -> Live {
    let observed = |key: &EdgeKey| {
        let mut all = [BTreeSet::new(), BTreeSet::new(), BTreeSet::new()];
        key.obs.clone().names(&mut |name| match name {
            Id::Sequence(v) => drop(all[0].insert(*v as u8)),
            Id::Zxid(v) if *v != 0 => drop(all[1].insert(*v as u8 - 1)),
            Id::Owner(w) if slot_of(*w) > 0 => drop(all[2].insert(slot_of(*w) as u8 - 1)),
            _ => {}
        });
        all
    };
    /// The position of each id among the live and observed ones.
    fn stands(live: &[u8], own: &[u8], observed: &BTreeSet<u8>) -> Vec<(usize, bool)> {
        let seen = Order::new(live, own, observed).seen;
        own.iter().map(|place| (seen.partition_point(|p| p < place), seen.contains(place))).collect()
    }
    let (in_a, in_b) = (observed(a), observed(b));
    let unlike = |live: &[u8], one: (&[u8], &BTreeSet<u8>), two: (&[u8], &BTreeSet<u8>)| -> Vec<u8> {
        let (one, two) = (stands(live, one.0, one.1), stands(live, two.0, two.1));
        (0..one.len()).filter(|&j| one[j] != two[j]).map(|j| j as u8).filter(|j| !live.contains(j)).collect()
    };
    let told = in_a[2].symmetric_difference(&in_b[2]).copied();
    Live {
        seq: unlike(&mine.seq, (&a.seq, &in_a[0]), (&b.seq, &in_b[0])).into(),
        zxid: unlike(&mine.zxid, (&a.zxid, &in_a[1]), (&b.zxid, &in_b[1])).into(),
        who: told.filter(|i| usize::from(*i) < owners && !mine.who.contains(i)).collect(),
    }
}

/// Adds ids to a list, and returns whether any was new.
pub fn add<const N: usize>(list: &mut SmallVec<[u8; N]>, more: &[u8], sorted: bool) -> bool
where
    [u8; N]: smallvec::Array<Item = u8>,
{
    let before = list.len();
    more.iter().for_each(|name| {
        if !list.contains(name) {
            list.push(*name);
        }
    });
    if sorted {
        list.order();
    }
    list.len() > before
}
