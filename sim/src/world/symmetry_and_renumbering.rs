//! Symmetry reduction by sorting interchangeable clients, and order-preserving renumbering (rank compression) of
//! sequence numbers and zxids. Both map equivalent states to a canonical representative.

use std::hash::{BuildHasher, Hash};

use overtake_platform::Refusal;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use super::ServerState;
use super::client::{CRASHED, ClientState};
use super::clock::Clock;
use super::engine::Engine;
use super::state::{ClientId, Row, ServicesId, State};
use super::{MOST_CLIENTS, World};
use crate::names::{GONE, Id, VisitIds, slot_of, who};
use crate::program::OWN;

/// Which numbers occur: bit `v` for sequence number `v`, bit `v - 1` for zxid `v`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Masks {
    /// Sequence numbers.
    pub seq: u64,
    /// Zxids.
    pub zxid: u64,
}

/// What the reductions need to know about the ids in a client's state.
pub(super) struct ClientIds {
    /// The numbers that occur.
    pub masks: Masks,
    /// The slots of the other clients that it refers to, as bits.
    pub foreign: u16,
    /// A hash of the state that does not depend on those slots.
    pub sort_key: u64,
}

/// A mask that disables the renumbering of sequence numbers.
pub const NO_RENUMBERING: u64 = u64::MAX;

/// Whether the numbers are contiguous from 0.
#[inline]
pub fn is_dense(mask: u64) -> bool {
    mask & mask.wrapping_add(1) == 0
}

/// Whether every number of `own` is in `keep` and is its own rank there.
#[inline]
pub fn highest_is_dense(own: u64, keep: u64) -> bool {
    if own == 0 {
        return true;
    }
    let below = u64::MAX >> own.leading_zeros();
    keep & below == below
}

fn rank(keep: u64, bit: u32) -> Option<u32> {
    (keep >> bit & 1 == 1).then(|| (keep & ((1u64 << bit) - 1)).count_ones())
}

fn rename(value: &mut impl VisitIds, keep: Masks) {
    value.names(&mut |name| match name {
        Id::Sequence(v) if *v != GONE && keep.seq != NO_RENUMBERING => {
            *v = rank(keep.seq, *v as u32).map_or(GONE, |r| r as i32)
        }
        Id::Zxid(v) if *v != 0 => {
            *v = 1 + rank(keep.zxid, *v - 1).expect("all zxids that occur are kept");
        }
        _ => {}
    });
}

/// Collects the numbers in use. With `literal`, sequence numbers are not renumbered and so are skipped.
fn masks(value: &mut impl VisitIds, literal: bool) -> Masks {
    let mut masks = Masks::default();
    value.names(&mut |name| {
        let (number, mask, what) = match name {
            Id::Sequence(v) if *v != GONE && !literal => (i64::from(*v), &mut masks.seq, "sequence numbers"),
            Id::Zxid(v) if *v != 0 => (i64::from(*v) - 1, &mut masks.zxid, "zxids"),
            _ => return,
        };
        if !(0..64).contains(&number) {
            let evidence = format!("more than 64 {what} are in use at once");
            Refusal::limit(evidence, "lower the number of clients or rounds").raise();
        }
        *mask |= 1 << number;
    });
    masks
}

fn permute(value: &mut impl VisitIds, to: &[u8]) {
    value.names(&mut |name| {
        if let Id::Owner(w) = name
            && slot_of(*w) < MOST_CLIENTS
            && slot_of(*w) < to.len()
        {
            *w = who(to[slot_of(*w)] as usize, *w as usize % 16);
        }
    });
}

impl Engine<'_> {
    /// Hashes the client's references to each `foreign` slot, in ascending slot order.
    pub(super) fn mentions(&self, client: &ClientState, foreign: u16) -> SmallVec<[u64; 3]> {
        let of = |slot: usize| {
            let mut client = client.clone();
            client.names(&mut |name| {
                if let Id::Owner(w) = name
                    && slot_of(*w) != OWN
                {
                    let place = if slot_of(*w) == slot { OWN - 2 } else { OWN - 1 };
                    *w = who(place, *w as usize % 16);
                }
            });
            self.content_hash(client)
        };
        (0..MOST_CLIENTS).filter(|slot| foreign >> slot & 1 == 1).map(of).collect()
    }

    /// Hashes a client's state. Unlike its automaton node ID, the hash is stable across runs.
    fn content_hash(&self, mut client: ClientState) -> u64 {
        let node = if client.node == CRASHED { 0 } else { self.world.automaton.print(client.node) };
        client.node = 0;
        FxBuildHasher.hash_one((node, client))
    }

    pub(super) fn client_ids(&self, client: &ClientState) -> ClientIds {
        let numbers = if self.reductions.renumber {
            masks(&mut client.clone(), self.keeps_sequence_numbers)
        } else {
            Masks::default()
        };
        if !self.reductions.symmetry {
            return ClientIds { masks: numbers, foreign: 0, sort_key: 0 };
        }
        let mut foreign = 0u16;
        let mut bare = client.clone();
        bare.names(&mut |name| {
            if let Id::Owner(w) = name
                && slot_of(*w) < MOST_CLIENTS
            {
                foreign |= 1 << slot_of(*w);
                *w = who(OWN - 1, *w as usize % 16);
            }
        });
        ClientIds { masks: numbers, foreign, sort_key: self.content_hash(bare) }
    }

    pub(super) fn service_masks(&self, service: &ServerState) -> Masks {
        if self.reductions.renumber {
            masks(&mut service.clone(), self.keeps_sequence_numbers)
        } else {
            Masks::default()
        }
    }

    /// Hashes the service from each client's perspective.
    pub(super) fn service_views(&self, service: &ServerState) -> SmallVec<[u64; 8]> {
        if !self.reductions.symmetry {
            return SmallVec::new();
        }
        let view = |slot: usize| {
            let mut seen = service.clone();
            seen.names(&mut |name| {
                if let Id::Owner(w) = name {
                    let place = if slot_of(*w) == slot { OWN } else { OWN - 1 };
                    *w = who(place, *w as usize % 16);
                }
            });
            seen.normalise();
            let mut hasher = rustc_hash::FxHasher::default();
            seen.hash(&mut hasher);
            std::hash::Hasher::finish(&hasher)
        };
        (0..self.world().setup().clients.len()).map(view).collect()
    }

    pub(super) fn rename_client(&mut self, client_id: ClientId, keep: Masks) -> u32 {
        if let Some(&to) = self.renamed.get(&(client_id, keep)) {
            return to;
        }
        let world: &World = self.world;
        let mut client = world.clients.get(client_id).clone();
        rename(&mut client, keep);
        let to = world.clients.intern(client);
        self.renamed.insert((client_id, keep), to);
        to
    }

    /// Renumbers a service whose own sequence numbers are all that exist, and which was the service `before`. Returns
    /// the renaming that the clients need, if any.
    pub(super) fn close_gaps(&mut self, before: u32, service: &mut ServerState) -> Option<Masks> {
        let keep = Masks { seq: masks(service, self.keeps_sequence_numbers).seq, zxid: 0 };
        let has_vanished = self.hot_service(before).seq & !keep.seq != 0;
        (has_vanished || !is_dense(keep.seq)).then(|| {
            rename(service, keep);
            service.normalise();
            keep
        })
    }

    pub(super) fn rename_service(&mut self, services_id: ServicesId, keep: Masks) -> u32 {
        if let Some(&to) = self.renamed_services.get(&(services_id, keep)) {
            return to;
        }
        let world: &World = self.world;
        let mut service = world.services.get(services_id).clone();
        rename(&mut service, keep);
        service.normalise();
        let to = world.services.intern(service);
        self.renamed_services.insert((services_id, keep), to);
        to
    }

    /// Sorts the clients of each group and updates all references to them.
    pub(super) fn sort_clients(&mut self, next: &mut State) {
        let clients = self.client_count;
        // A client's sort key is the hash of its state, and then that of how the rest of the world sees it.
        let (mut states, mut views) = ([0u64; MOST_CLIENTS], [0u64; MOST_CLIENTS]);
        views.iter_mut().zip(&self.service(next.services()).views).for_each(|(own, view)| *own = *view);
        let (mut foreign, of_service) = (0, views);
        for slot in 0..clients {
            let info = self.client(next.client(slot));
            states[slot] = info.sort_key;
            foreign |= info.foreign;
            // Otherwise identical clients may differ in which clients refer to them.
            let mut others = info.foreign;
            for said in &info.mentions {
                let view = &mut views[others.trailing_zeros() as usize];
                *view = view.wrapping_add(FxBuildHasher.hash_one((said, states[slot], of_service[slot])));
                others &= others - 1;
            }
        }
        if let Some(clock) = self.world.clock(next) {
            let hashes = || clock.clients.iter().map(|client| FxBuildHasher.hash_one(client)).collect();
            let of_clock = self.clock_views.entry(next.clock(self.client_count)).or_insert_with(hashes);
            views.iter_mut().zip(of_clock).for_each(|(own, view)| *own = own.wrapping_add(*view));
        }
        let key = |slot: usize| (self.groups[slot], u128::from(states[slot]) << 64 | u128::from(views[slot]));
        let (slots, has_ties) = sorted_slots(clients, key);
        let mut ties: SmallVec<[(usize, usize); 2]> = SmallVec::new();
        if has_ties {
            let mut from = 0;
            for equal in slots[..clients].chunk_by(|a, b| key((*a).into()) == key((*b).into())) {
                if equal.len() > 1 {
                    ties.push((from, from + equal.len()));
                }
                from += equal.len();
            }
        }
        let foreign = foreign != 0;
        self.arrange(next, &slots[..clients], foreign);
        if has_ties {
            self.break_ties(next, clients, &ties, foreign);
        }
    }

    /// Permutes the clients into `order` and updates all references to them.
    fn arrange(&mut self, next: &mut State, order: &[u8], foreign: bool) {
        if order.iter().enumerate().all(|(at, slot)| *slot as usize == at) {
            return;
        }
        let to = &mut [0; MOST_CLIENTS][..order.len()];
        for (at, slot) in order.iter().enumerate() {
            to[*slot as usize] = at as u8;
        }
        // The permutation's Lehmer code, which leaves half of a key for the value.
        let lower = |at: usize| order[at + 1..].iter().filter(|later| **later < order[at]).count();
        let code = (0..order.len()).fold(0, |code, at| code * (order.len() - at) + lower(at));
        let key = |id: u32| u64::from(id) | (code as u64) << 32;
        let world: &World = self.world;
        let services_key = key(next.services());
        let services_id = self.permuted_services.get(services_key).unwrap_or_else(|| {
            let mut service = world.services.get(next.services()).clone();
            permute(&mut service, to);
            service.normalise();
            let permuted = world.services.intern(service);
            self.permuted_services.insert(services_key, permuted);
            permuted
        });
        next.set_services(services_id);
        if let Some(clock) = world.clock(next) {
            let clock_key = key(next.clock(self.client_count));
            let clock_id = self.permuted_clocks.get(clock_key).unwrap_or_else(|| {
                let clients = order.iter().map(|slot| clock.clients[usize::from(*slot)].clone()).collect();
                let permuted = world.timekeeping().clocks.intern(Clock { clients, ..clock.clone() });
                self.permuted_clocks.insert(clock_key, permuted);
                permuted
            });
            next.set_clock(self.client_count, clock_id);
        }
        let before = *next;
        for (at, slot) in order.iter().enumerate() {
            let mut client_id = before.client(usize::from(*slot));
            if foreign && self.client(client_id).foreign != 0 {
                client_id = match self.permuted_clients.get(key(client_id)) {
                    Some(client_id) => client_id,
                    None => {
                        let mut client = world.clients.get(client_id).clone();
                        permute(&mut client, to);
                        let renamed = world.clients.intern(client);
                        self.permuted_clients.insert(key(client_id), renamed);
                        renamed
                    }
                };
            }
            next.set_client(at, client_id);
        }
    }

    /// Calls `visit` on the state's orbit: every permutation of clients that run the same program. Stops and returns
    /// `true` as soon as `visit` does.
    pub fn any_arrangement(&mut self, state: &[u32], mut visit: impl FnMut(&[u32]) -> bool) -> bool {
        if visit(state) {
            return true;
        }
        let clients = self.client_count;
        if !self.permutes {
            return false;
        }
        let original = State::new(state);
        let foreign = state.clients(self.client_count).iter().any(|client_id| self.client(*client_id).foreign != 0);
        let mut ranges: SmallVec<[(usize, usize); 2]> = SmallVec::new();
        for slot in 0..clients {
            match ranges.last_mut() {
                Some((from, to)) if self.groups[*from] == self.groups[slot] => *to = slot + 1,
                _ => ranges.push((slot, slot + 1)),
            }
        }
        let mut order: Slots = (0..clients as u8).collect();
        let mut ended = false;
        each_arrangement(&mut order, &ranges, &mut |order| {
            if !ended {
                let mut other = original;
                self.arrange(&mut other, order, foreign);
                ended = other != original && visit(self.row_of(&other));
            }
        });
        ended
    }

    /// Breaks ties between equal sort keys by choosing the lexicographically smallest permuted state, so that each
    /// orbit has one representative.
    fn break_ties(&mut self, next: &mut State, clients: usize, ties: &[(usize, usize)], foreign: bool) {
        let identity: Slots = (0..clients as u8).collect();
        let mut open: SmallVec<[(usize, usize); 2]> = SmallVec::new();
        for &(from, to) in ties {
            let turns = (from..to - 1).any(|at| {
                let mut order = identity.clone();
                order.swap(at, at + 1);
                let mut turned = *next;
                self.arrange(&mut turned, &order, foreign);
                turned != *next
            });
            if turns {
                open.push((from, to));
            }
        }
        let arrangements = open.iter().flat_map(|(from, to)| 1..=to - from).product::<usize>();
        if open.is_empty() || arrangements > MAX_ARRANGEMENTS {
            return;
        }
        let base = *next;
        let mut least = base;
        each_arrangement(&mut identity.clone(), &open, &mut |order| {
            let mut other = base;
            self.arrange(&mut other, order, foreign);
            if other < least {
                least = other;
            }
        });
        *next = least;
    }
}

/// The slots in the stable order of their groups and hashes, and whether two have equal keys.
///
/// This is an enumeration sort, which has no branch on a key. A processor cannot predict a comparison of hashes.
#[inline]
fn sorted_slots(clients: usize, key: impl Fn(usize) -> (u8, u128)) -> ([u8; MOST_CLIENTS], bool) {
    let (mut ranks, mut has_ties) = ([0u8; MOST_CLIENTS], false);
    for later in 1..clients {
        let ((group, hash), mut own_rank) = (key(later), 0);
        for (earlier, rank) in ranks[..later].iter_mut().enumerate() {
            let (other_group, other_hash) = key(earlier);
            let is_less = (group < other_group) | (group == other_group) & (hash < other_hash);
            has_ties |= (group == other_group) & (hash == other_hash);
            *rank += u8::from(is_less);
            own_rank += u8::from(!is_less);
        }
        ranks[later] = own_rank;
    }
    let mut slots = [0; MOST_CLIENTS];
    (0..clients).for_each(|slot| slots[usize::from(ranks[slot])] = slot as u8);
    (slots, has_ties)
}

/// The maximum number of permutations compared: six tied clients. Beyond it an orbit may have several representatives,
/// which adds states but remains sound.
const MAX_ARRANGEMENTS: usize = 720;

/// A permutation of the slots.
type Slots = SmallVec<[u8; MOST_CLIENTS]>;

/// Calls `visit` with every permutation within the ranges.
fn each_arrangement(order: &mut Slots, ranges: &[(usize, usize)], visit: &mut impl FnMut(&[u8])) {
    let Some((&(from, to), rest)) = ranges.split_first() else {
        visit(order);
        return;
    };
    if to - from < 2 {
        each_arrangement(order, rest, visit);
        return;
    }
    for at in from..to {
        order.swap(from, at);
        let mut smaller: SmallVec<[(usize, usize); 4]> = SmallVec::new();
        smaller.push((from + 1, to));
        smaller.extend_from_slice(rest);
        each_arrangement(order, &smaller, visit);
        order.swap(from, at);
    }
}
