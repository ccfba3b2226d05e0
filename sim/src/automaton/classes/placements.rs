//! Enumerates the concrete instances of a label: every placement of a node's dead ids among the other ids.

use std::collections::BTreeSet;

use super::label::Label;
use super::{Live, NOBODY};
use crate::automaton::bind::{Bind, OWN};
use crate::bounds::MAX_PLACEMENTS;
use crate::client::observation::Observation;
use crate::names::{Id, PER_CLIENT, VisitIds, slot_of, who};

/// The gap between consecutive live or observed ids.
const STEP: i64 = 1000;

fn number(place: u8) -> i64 {
    STEP * (i64::from(place) + 1)
}

/// Numbers a node's ids in every order that projects to the same label. `at` gives the ranks of the `live` ids among
/// `all` ids of the label.
fn orders(names: usize, live: &[u8], at: &[u8], all: u8) -> Option<Vec<Vec<i64>>> {
    let mut done: Vec<Vec<i64>> = vec![Vec::new()];
    let free: Vec<i64> = (0..all).filter(|place| !at.contains(place)).map(number).collect();
    for name in 0..names {
        let fixed = |name: usize| Some(number(at[live.iter().position(|l| usize::from(*l) == name)?]));
        let end = (name..names).find_map(fixed).unwrap_or(i64::MAX);
        let mut next = Vec::new();
        for numbers in &done {
            let last = numbers.last().copied().unwrap_or(0);
            let mut add = |number: i64| next.push([&numbers[..], &[number]].concat());
            if let Some(number) = fixed(name) {
                add(number);
                continue;
            }
            // A dead id directly follows the previous id, equals an observed id, or directly follows one.
            add(last + 1);
            for &number in free.iter().filter(|n| **n > last && **n < end) {
                add(number);
                add(number + 1);
            }
        }
        done = next;
        if done.len() > MAX_PLACEMENTS.get() {
            return None;
        }
    }
    Some(done)
}

/// Assigns slots to a node's foreign owners. A dead owner equals one of the observed owners, or none.
fn owners(names: usize, live: &[u8], all: u8) -> Option<Vec<Vec<u16>>> {
    let slot = |place: usize| 100 + place as u16;
    let free: Vec<u16> = (live.len()..all.into()).map(slot).collect();
    let mut done: Vec<Vec<u16>> = vec![Vec::new()];
    for name in 0..names {
        let mut next = Vec::new();
        for slots in &done {
            let mut add = |slot: u16| next.push([&slots[..], &[slot]].concat());
            match live.iter().position(|l| usize::from(*l) == name) {
                Some(place) => add(slot(place)),
                None => {
                    add(NOBODY + name as u16);
                    free.iter().filter(|slot| !slots.contains(slot)).for_each(|&slot| add(slot));
                }
            }
        }
        done = next;
        if done.len() > MAX_PLACEMENTS.get() {
            return None;
        }
    }
    Some(done)
}

/// The label's observation, and one binding per placement. Returns `None` if there are too many.
pub fn placements(
    names: [usize; 3],
    live: &Live,
    label: &Label,
    numbers: bool,
    tells_owners: bool,
) -> Option<(Observation, Vec<Bind>)> {
    let seqs = orders(names[0], &live.seq, &label.seq, label.all[0])?;
    let zxids = orders(names[1], &live.zxid, &label.zxid, label.all[1])?;
    let whos = owners(names[2], &live.who, label.all[2])?;
    if seqs.len() * zxids.len() * whos.len() > MAX_PLACEMENTS.get() {
        return None;
    }
    let mut binds = BTreeSet::new();
    for seq in &seqs {
        for zxid in &zxids {
            for who in &whos {
                binds.insert((seq, zxid, who));
            }
        }
    }
    let bind = |(seq, zxid, who): (&Vec<i64>, &Vec<i64>, &Vec<u16>)| Bind {
        seq: seq.iter().map(|v| *v as i32).collect(),
        zxid: zxid.iter().map(|v| *v as u32).collect(),
        who: who.iter().copied().collect(),
    };
    let mut obs = label.obs.clone();
    obs.names(&mut |name| match name {
        Id::Sequence(v) if numbers => *v = number(*v as u8) as i32,
        Id::Zxid(v) if numbers && *v != 0 => *v = number(*v as u8 - 1) as u32,
        Id::Owner(w) if tells_owners => {
            let slot = if slot_of(*w) == 0 { OWN } else { 99 + slot_of(*w) };
            *w = who(slot, (*w % PER_CLIENT).into());
        }
        _ => {}
    });
    Some((obs, binds.into_iter().map(bind).collect()))
}
