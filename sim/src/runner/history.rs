//! Representative histories, and order-preserving renamings of their ids.

use std::collections::BTreeSet;

use crate::client::observation::Observation;
use crate::names::{FIRST_SEQ, FIRST_ZXID};
use crate::names::{Id, PER_CLIENT, VisitIds, slot_of, who};

/// The gap between ids in a representative history. It is odd, so that renumbering exposes a dependence on parity.
pub(crate) const SPREAD: i64 = 1001;

/// Which details the automaton keeps concrete, and which it abstracts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Naming {
    /// Sequence numbers and zxids keep their values, because the program computes with them.
    pub literal_numbers: bool,
    /// Sessions and unique ids keep their values, because the program orders them. Clients are then not symmetric.
    pub literal_owners: bool,
    /// Programs see no zxids, even where the world keeps them.
    pub hides_zxids: bool,
    /// Timers keep their durations, so that a clock can fire them.
    pub timed: bool,
    /// Nodes count requests since the last event.
    pub count_requests: bool,
    /// Nodes are identified by history instead of by snapshot, for comparison with direct execution.
    pub whole_histories: bool,
}

/// A history that leads to a node, with concrete ids.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    pub observations: Vec<Observation>,
    /// The concrete values of the node's ids, by rank.
    pub seq: Vec<i64>,
    pub zxid: Vec<i64>,
    pub who: Vec<u16>,
    /// The slot of the client itself, where owners are renamed.
    pub own: u16,
    /// All numbers and slots that occur in the observations.
    pub met: Met,
}

/// The ids that a client has observed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Met {
    pub seq: BTreeSet<i64>,
    pub zxid: BTreeSet<i64>,
    pub who: BTreeSet<u16>,
}

impl Met {
    /// The count of sequence numbers and zxids.
    pub fn numbers(&self) -> usize {
        self.seq.len() + self.zxid.len()
    }

    /// Whether no id was observed.
    pub fn is_empty(&self) -> bool {
        self.seq.is_empty() && self.zxid.is_empty() && self.who.is_empty()
    }
}

impl History {
    /// The last observation, for diagnostics.
    pub fn describe_last(&self) -> String {
        self.observations.last().map_or("its start".into(), Observation::describe)
    }

    /// Retains only the node's ids at these indices.
    pub fn keep(&mut self, seq: &[u8], zxid: &[u8], who: &[u8]) {
        self.seq = seq.iter().map(|&i| self.seq[i as usize]).collect();
        self.zxid = zxid.iter().map(|&i| self.zxid[i as usize]).collect();
        self.who = who.iter().map(|&i| self.who[i as usize]).collect();
    }

    /// Appends an observation.
    pub fn push(&mut self, mut obs: Observation) {
        obs.names(&mut |name| match name {
            Id::Sequence(v) => drop(self.met.seq.insert(i64::from(*v))),
            Id::Zxid(v) if *v != 0 => drop(self.met.zxid.insert(i64::from(*v))),
            Id::Zxid(_) => {}
            Id::Owner(w) => drop(self.met.who.insert(slot_of(*w) as u16)),
        });
        self.observations.push(obs);
    }

    /// Renumbers the history with gaps between its ids.
    pub fn spread(&self, naming: Naming) -> Self {
        let mut to = self.clone();
        to.number(naming, |rank| {
            [i64::from(FIRST_SEQ), i64::from(FIRST_ZXID)].map(|first| first + (rank + 1) * SPREAD)
        });
        to
    }

    /// Renumbers the history with small ids, as on a fresh server, and reverses the order of owners. `variant` selects
    /// the offset and the gaps, to expose a dependence on a particular value or remainder.
    pub fn renamed(&self, naming: Naming, variant: u16) -> Self {
        let mut to = self.clone();
        to.number(naming, |rank| {
            let number = match variant {
                0 => rank,
                1 => 2 * rank + 1,
                // Cross from 9 to 10, where lexicographic and numeric order differ.
                2 => rank * (rank + 1) / 2 + 9,
                _ => rank + 2 * ((rank + 1) / 2) + i64::from(variant - 1),
            };
            [number, number + 1]
        });
        if !naming.literal_owners {
            let max = self.met.who.last().copied().unwrap_or(0);
            let reversed = |slot: u16| if slot == 0 { max + 1 + 37 * variant } else { max + 1 - slot };
            to.own = reversed(0);
            to.met.who = self.met.who.iter().map(|slot| reversed(*slot)).collect();
            to.who.iter_mut().for_each(|slot| *slot = reversed(*slot));
            to.observations.names(&mut |name| {
                if let Id::Owner(w) = name {
                    *w = who(reversed(slot_of(*w) as u16) as usize, (*w % PER_CLIENT) as usize);
                }
            });
        }
        to
    }

    /// Renumbers the history with very different ids in the same order, so that any value derived from an id changes.
    pub fn disguised(&self, naming: Naming) -> Self {
        let mut to = self.clone();
        to.number(naming, |rank| [987_654_321 + 1303 * rank, 4_001_002_003 + 1303 * rank]);
        if !naming.literal_owners {
            let other = |slot: u16| if slot == 0 { 0 } else { slot + 300 };
            to.met.who = self.met.who.iter().map(|slot| other(*slot)).collect();
            to.who.iter_mut().for_each(|slot| *slot = other(*slot));
            to.observations.names(&mut |name| {
                if let Id::Owner(w) = name {
                    *w = who(other(slot_of(*w) as u16) as usize, (*w % PER_CLIENT) as usize);
                }
            });
        }
        to
    }

    /// Permutes each list of children, as a real server may. `variant` selects the permutation.
    pub fn reordered(&self, variant: u16) -> Self {
        let mut to = self.clone();
        for obs in &mut to.observations {
            let obs = if let Observation::Unpolled(obs) = obs { &mut **obs } else { obs };
            if let Observation::Reply(_, Some(Ok(response))) = obs {
                response.reorder_children(variant as u8 + 1);
            }
        }
        to
    }

    /// Renumbers sequence numbers and zxids as a function of their rank.
    fn number(&mut self, naming: Naming, number: impl Fn(i64) -> [i64; 2]) {
        if naming.literal_numbers {
            return;
        }
        let (seqs, zxids) = (std::mem::take(&mut self.met.seq), std::mem::take(&mut self.met.zxid));
        let seq = |v: i64| number(seqs.range(..v).count() as i64)[0];
        let zxid = |v: i64| number(zxids.range(..v).count() as i64)[1];
        self.met.seq = seqs.iter().map(|v| seq(*v)).collect();
        self.met.zxid = zxids.iter().map(|v| zxid(*v)).collect();
        self.seq.iter_mut().for_each(|v| *v = seq(*v));
        self.zxid.iter_mut().for_each(|v| *v = zxid(*v));
        self.observations.names(&mut |name| match name {
            Id::Sequence(v) => *v = seq(i64::from(*v)) as i32,
            Id::Zxid(v) if *v != 0 => *v = zxid(i64::from(*v)) as u32,
            _ => {}
        });
    }
}

/// Picks values for new ids between the old ones. Returns `None` if a gap is too small.
pub(crate) fn place_numbers(old: &[i64], places: &[u8], new: u8, first: i64, used: &BTreeSet<i64>) -> Option<Vec<i64>> {
    let len = places.len() + new as usize;
    let mut numbers: Vec<Option<i64>> = vec![None; len];
    for (j, &at) in places.iter().enumerate() {
        numbers[at as usize] = Some(old[j]);
    }
    let top = used.last().copied().unwrap_or(first);
    let mut low = first;
    for at in 0..len {
        if let Some(number) = numbers[at] {
            low = number;
            continue;
        }
        let mut above = numbers[at..].iter().copied().enumerate().filter_map(|(i, n)| Some((i, n?)));
        let number = match above.next() {
            None => top.max(low) + SPREAD,
            Some((gap, high)) => {
                let wish = low + (high - low) / (gap as i64 + 1);
                (wish.max(low + 1)..high).find(|n| !used.contains(n))?
            }
        };
        numbers[at] = Some(number);
        low = number;
    }
    numbers.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spreading_the_numbers_keeps_the_owners() {
        let history = History { met: Met { who: [1, 2].into(), ..Met::default() }, ..History::default() };
        assert_eq!(history.spread(Naming::default()).met.who, history.met.who);
    }
}
