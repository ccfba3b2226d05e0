//! Canonicalises the final state of a run by replacing each id with its rank.

use std::collections::BTreeSet;

use smallvec::SmallVec;

use crate::client::observation::Observation;
use crate::names::{Id, PER_CLIENT, VisitIds, slot_of, who};
use crate::runner::RunReport;
use crate::runner::history::Naming;
use crate::runner::state::ProgramState;

/// The canonical final state of a run, and the origin of each of its ids.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Landing {
    pub key: ProgramState,
    pub sent: SmallVec<[u8; 2]>,
    pub made: u8,
    pub seq: SmallVec<[u8; 6]>,
    pub zxid: SmallVec<[u8; 2]>,
    pub who: SmallVec<[u8; 2]>,
}

/// The concrete ids of a run's source node and last observation, in order.
pub(super) type Numbers<'a> = (&'a [i64], &'a [i64], &'a [u16]);

/// Canonicalises a report. `Err` holds an id that the client was never given.
pub(super) fn landing(naming: Naming, end: RunReport, slot: usize, known: Numbers<'_>) -> Result<Landing, String> {
    land(naming, end, slot, known, (&[], &[], &[]))
}

/// Like [`landing`], for a client that may remember every id that it was given.
pub(super) fn landing_with_all(
    naming: Naming,
    end: RunReport,
    slot: usize,
    known: Numbers<'_>,
) -> Result<Landing, String> {
    land(naming, end, slot, known, known)
}

fn land(
    naming: Naming,
    end: RunReport,
    slot: usize,
    (seq, zxid, slots): Numbers<'_>,
    kept: Numbers<'_>,
) -> Result<Landing, String> {
    let RunReport { mut key, sent, made, .. } = end;
    let (mut seqs, mut zxids) =
        (BTreeSet::from_iter(kept.0.iter().copied()), BTreeSet::from_iter(kept.1.iter().copied()));
    let mut whos = kept.2.to_vec();
    key.names(&mut |name| match name {
        Id::Sequence(v) => drop(seqs.insert(i64::from(*v))),
        Id::Zxid(v) if *v != 0 => drop(zxids.insert(i64::from(*v))),
        Id::Zxid(_) => {}
        Id::Owner(w) => {
            let s = slot_of(*w) as u16;
            if s != slot as u16 && !whos.contains(&s) {
                whos.push(s);
            }
        }
    });
    if naming.literal_numbers {
        (seqs, zxids) = (BTreeSet::new(), BTreeSet::new());
    }
    if naming.literal_owners {
        whos.clear();
    }
    let seqs: Vec<i64> = seqs.into_iter().collect();
    let zxids: Vec<i64> = zxids.into_iter().collect();
    key.names(&mut |name| match name {
        Id::Sequence(v) if !naming.literal_numbers => {
            *v = seqs.binary_search(&i64::from(*v)).expect("collected") as i32;
        }
        Id::Zxid(v) if !naming.literal_numbers && *v != 0 => {
            *v = 1 + zxids.binary_search(&i64::from(*v)).expect("collected") as u32;
        }
        Id::Owner(w) if !naming.literal_owners => {
            let s = slot_of(*w) as u16;
            let local = whos.iter().position(|o| *o == s).map_or(0, |i| i + 1);
            *w = who(local, (*w % PER_CLIENT) as usize);
        }
        _ => {}
    });
    fn sources<T: PartialEq + std::fmt::Display, const N: usize>(
        names: &[T],
        from: &[T],
    ) -> Result<SmallVec<[u8; N]>, String>
    where
        [u8; N]: smallvec::Array<Item = u8>,
    {
        let source = |name: &T| match from.iter().position(|f| f == name) {
            Some(i) => Ok(i as u8),
            None => Err(format!("{name}")),
        };
        names.iter().map(source).collect()
    }
    Ok(Landing {
        seq: sources(&seqs, seq)?,
        zxid: sources(&zxids, zxid)?,
        who: sources(&whos, slots)?,
        key,
        sent,
        made,
    })
}

impl Landing {
    /// Whether everything but the key is equal.
    pub fn has_same_edge(&self, other: &Self) -> bool {
        (&self.sent, self.made) == (&other.sent, other.made)
            && (&self.seq, &self.zxid, &self.who) == (&other.seq, &other.zxid, &other.who)
    }

    /// The observable state, with ids as indices into the run's ids. Ranks are not comparable between runs, because a
    /// stale id in padding can shift them.
    pub fn seen(&self, naming: Naming) -> ProgramState {
        seen(&self.key, naming, (&self.seq, &self.zxid, &self.who))
    }
}

/// The observable state of a node, with ids as indices into those of an incoming edge.
pub(super) fn seen(key: &ProgramState, naming: Naming, (seq, zxid, whos): (&[u8], &[u8], &[u8])) -> ProgramState {
    let mut seen = key.seen();
    seen.names(&mut |name| match name {
        Id::Sequence(v) if !naming.literal_numbers => *v = seq[*v as usize].into(),
        Id::Zxid(v) if !naming.literal_numbers && *v != 0 => *v = 1 + u32::from(zxid[*v as usize - 1]),
        Id::Owner(w) if !naming.literal_owners => {
            let local = slot_of(*w);
            let place = if local == 0 { 0 } else { 1 + usize::from(whos[local - 1]) };
            *w = who(place, (*w % PER_CLIENT) as usize);
        }
        _ => {}
    });
    seen
}

/// Whether the marks still refer to the same ids. For the next node, `moved` gives the previous rank of each sequence
/// number, and `owners` the origin of each owner.
pub(super) fn same_marks(before: &ProgramState, after: &ProgramState, owners: &[u8], moved: &[Option<usize>]) -> bool {
    let list = |key: &ProgramState| {
        let mut names = Vec::new();
        for (_, value) in &key.marks {
            let mut value = *value;
            value.names(&mut |name| match name {
                Id::Sequence(v) => names.push((0, *v as usize)),
                Id::Owner(w) => names.push((1, slot_of(*w))),
                Id::Zxid(_) => {}
            });
        }
        names
    };
    let (before, after) = (list(before), list(after));
    after.iter().zip(before).all(|(&(kind, now), (_, old))| match (kind, now) {
        (0, now) => moved.get(now).is_none_or(|m| *m == Some(old)),
        // The client itself, or a foreign owner. The source node's owners come first in the merged order.
        (_, 0) => old == 0,
        (_, now) => owners.get(now - 1).is_none_or(|&source| old > 0 && usize::from(source) == old - 1),
    })
}

/// Puts the literal numbers (or owners) back into an encoded observation.
pub(super) fn restore(encoded: &mut Observation, literal: &mut Observation, numbers: bool) {
    let mut kept = Vec::new();
    literal.names(&mut |name| {
        kept.push(match name {
            Id::Sequence(v) => i64::from(*v),
            Id::Zxid(v) => i64::from(*v),
            Id::Owner(w) => i64::from(*w),
        });
    });
    let mut kept = kept.into_iter();
    encoded.names(&mut |name| {
        let value = kept.next().expect("as many names as before");
        match name {
            Id::Sequence(v) if numbers => *v = value as i32,
            Id::Zxid(v) if numbers => *v = value as u32,
            Id::Owner(w) if !numbers => *w = value as u16,
            _ => {}
        }
    });
}
