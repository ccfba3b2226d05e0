//! Merges states whose logs differ only in steps that no longer matter, or in the order of steps that commute.
//!
//! Two logs are equivalent if these agree: the committed data, each open seat with its locks, and the steps that are
//! *retained*, with their replies and effects, up to the order of independent steps (Mazurkiewicz traces). The first
//! state of a class stands for all.
//!
//! | the steps of | are retained |
//! |---|---|
//! | an open seat | always |
//! | a seat that has committed | while a snapshot is older than its end |
//! | another one | only under SERIALIZABLE, where it can have doomed a transaction, and then for as long |
//!
//! An uncommitted write that is not opaque is invisible to other transactions unless they wait for it. Its effect
//! records the committed rows and the sequence values that it has used. So two open transactions form a grid of states,
//! not a tree of interleavings. The order of the rows that they write may differ within a class. These steps are
//! dependent:
//!
//! | a step that | keeps its order with |
//! |---|---|
//! | may write, and commits, aborts or is opaque | every step |
//! | may write while a serializable transaction matters | every step |
//! | ends in a wait for a lock | the writes to the tables that it has opened |
//! | takes a transaction id with which a row is or can be locked | the others of its kind |

use std::collections::{HashMap, HashSet};

use crate::digest::digest;
use crate::state::{Entry, Image, Session};
use crate::variant::Variant;

/// For each class, its image, and the seats of its holders in their canonical order.
#[derive(Default)]
pub struct Representatives(HashMap<u128, (Image, Vec<Option<u32>>)>);

/// The part of the log that a seat spans.
#[derive(Clone, Default)]
struct Span {
    first: Option<usize>,
    last: usize,
    has_committed: bool,
}

impl Representatives {
    /// Replaces the image and the seats with those that stand for their class. Returns whether that is another image.
    pub fn replace(&mut self, image: &mut Image, sessions: &mut [Session], blockers: &[[usize; 2]]) -> bool {
        let holders = Vec::from_iter(sessions.iter().enumerate().filter_map(|(at, it)| Some((at, it.seat?))));
        // Neither the waits behind a table lock nor the notifications that are held back show in the effects.
        let listens = holders.iter().any(|(at, _)| sessions[*at].script.listens);
        if holders.is_empty() || image.first_table_lock.is_some() || listens {
            return false;
        }
        let mut steps = retained_steps(image, sessions);
        let label = |at: usize, own: Option<u128>| digest(&(Session { seat: None, ..sessions[at].clone() }, own));
        let mut open = Vec::from_iter(holders.iter().map(|(at, seat)| (label(*at, steps.remove(seat)), *at)));
        open.sort_unstable();
        let mut closed = Vec::from_iter(steps.into_values());
        closed.sort_unstable();
        let rank = |at: usize| open.iter().position(|(_, other)| *other == at);
        let mut waits = Vec::from_iter(blockers.iter().map(|pair| pair.map(rank)));
        waits.sort_unstable();

        let labels = Vec::from_iter(open.iter().map(|(label, _)| label));
        let key = digest(&(&image.data, image.draws, labels, closed, waits));
        let seats = open.iter().map(|(_, at)| sessions[*at].seat).collect();
        let (first, seats) = self.0.entry(key).or_insert_with(|| (image.clone(), seats));
        open.iter().zip(seats).for_each(|((_, at), seat)| sessions[*at].seat = *seat);
        std::mem::replace(image, first.clone()) != *first
    }
}

/// By seat, a hash of its retained steps and of their places among the steps on which they depend.
fn retained_steps(image: &Image, sessions: &[Session]) -> HashMap<u32, u128> {
    let (entries, mut spans) = (image.log.items(), vec![Span::default(); image.seats as usize]);
    for (index, entry) in entries.iter().enumerate() {
        let span = &mut spans[entry.seat as usize];
        (span.first, span.last) = (span.first.or(Some(index)), index);
        span.has_committed |= entry.effect.commits;
    }
    let snapshots = sessions.iter().filter(|session| session.claims.has_snapshot);
    let mut oldest = snapshots.filter_map(|it| spans[it.seat? as usize].first).min().unwrap_or(usize::MAX);
    let is_serializable = entries.iter().skip(oldest).any(|entry| entry.effect.is_serializable);
    // A committed transaction keeps its conflicts with those that it has overlapped.
    while let Some(first) =
        spans.iter().filter(|span| is_serializable && span.last >= oldest).filter_map(|it| it.first).min()
        && first < oldest
    {
        oldest = first;
    }
    let is_retained = |entry: &Entry| {
        let span = &spans[entry.seat as usize];
        let is_open = sessions.iter().any(|session| session.seat == Some(entry.seat));
        is_open || span.last >= oldest && (span.has_committed || is_serializable)
    };
    let ranked = HashSet::<usize>::from_iter(sessions.iter().flat_map(|it| ranked_ids(&entries, it.seat)));

    let (mut steps, mut barriers, mut ids) = (HashMap::new(), 0, 0);
    // By table, a hash of the set of its writes so far.
    let mut writes = HashMap::<usize, u128>::new();
    for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| is_retained(entry)) {
        let effect = &entry.effect;
        let is_opaque = effect.is_opaque && !Variant::CommutesOpaqueSteps.is_active();
        // The end of a serializable transaction counts even if that has only read.
        let is_barrier = match is_serializable {
            true => effect.may_write || entry.input.is_none(),
            false => effect.may_write && is_opaque || effect.commits,
        };
        barriers += usize::from(is_barrier);
        let takes_id = ranked.contains(&index) && !Variant::CommutesTransactionIds.is_active();
        ids += usize::from(takes_id);
        // `ON CONFLICT DO NOTHING` passes a row without locking it, but waits there if another session has deleted it.
        let probed = effect.probed.iter().filter(|_| !Variant::CommutesWaits.is_active());
        let probed = Vec::from_iter(probed.map(|table| writes.get(table).copied()));

        let own: &mut u128 = steps.entry(entry.seat).or_default();
        *own = digest(&(*own, barriers, takes_id.then_some(ids), probed, Entry { seat: 0, ..(*entry).clone() }));
        for table in &effect.written {
            let sum = writes.entry(*table).or_default();
            *sum = sum.wrapping_add(*own);
        }
    }
    steps
}

/// The indices of the steps in which an open seat has taken a transaction id whose rank can matter.
///
/// A session waits for the holders of a shared row lock one after another, in the order of their ids. That decides when
/// it closes a cycle, and so which sessions can be the victim of the deadlock.
fn ranked_ids(entries: &[&Entry], seat: Option<u32>) -> Vec<usize> {
    let own = Vec::from_iter(entries.iter().enumerate().filter(|(_, entry)| Some(entry.seat) == seat));
    let is_ranked = |at: &usize| {
        let before = own[..*at].last().map_or(0, |(_, entry)| entry.effect.transaction_ids);
        let rest = &own[*at..];
        match rest.iter().position(|(_, entry)| entry.effect.transaction_ids <= before) {
            // The step has taken no id.
            Some(0) => false,
            // Its subtransaction is over, but the rows that it has locked keep its id.
            Some(end) => rest[..=end].iter().any(|(_, entry)| entry.effect.locks_rows),
            None => true,
        }
    };
    (0..own.len()).filter(is_ranked).map(|at| own[at].0).collect()
}
