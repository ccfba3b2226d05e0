//! Merges states whose logs differ only in steps that no longer matter, or in the order of reads.
//!
//! Two logs are equivalent if these agree: the committed data, each open seat with its locks, and the steps that are
//! *retained*, with their replies and effects. Steps that may write keep their order, and the others may move between
//! them. The first state of a class stands for all.
//!
//! | the steps of | are retained |
//! |---|---|
//! | an open seat | always |
//! | a seat that has committed | while a snapshot is older than its end |
//! | another one | only under SERIALIZABLE, where it can have doomed a transaction, and then for as long |

use std::collections::HashMap;

use crate::digest::digest;
use crate::state::{Entry, Image, Session};

/// A session with a seat.
pub struct Holder {
    /// Its index in the state.
    pub at: usize,
    pub locks: u128,
    pub has_snapshot: bool,
}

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
    pub fn replace(
        &mut self,
        image: &mut Image,
        sessions: &mut [Session],
        holders: &[Holder],
        blockers: &[[usize; 2]],
    ) -> bool {
        // Neither the waits behind a table lock nor the notifications that are held back show in the effects.
        let listens = |holder: &Holder| sessions[holder.at].script.listens;
        if holders.is_empty() || image.first_table_lock.is_some() || holders.iter().any(listens) {
            return false;
        }
        let mut steps = retained_steps(image, sessions, holders);
        let mut open = Vec::from_iter(holders.iter().map(|holder| {
            let session = &sessions[holder.at];
            let own = session.seat.and_then(|seat| steps.remove(&seat));
            (digest(&(Session { seat: None, ..session.clone() }, holder.locks, own)), holder.at)
        }));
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

/// By seat, a hash of its retained steps and of their places among those that may write.
fn retained_steps(image: &Image, sessions: &[Session], holders: &[Holder]) -> HashMap<u32, u128> {
    let (entries, mut spans) = (image.log.items(), vec![Span::default(); image.seats as usize]);
    for (index, entry) in entries.iter().enumerate() {
        let span = &mut spans[entry.seat as usize];
        (span.first, span.last) = (span.first.or(Some(index)), index);
        span.has_committed |= entry.effect.commits;
    }
    let snapshots = holders.iter().filter(|holder| holder.has_snapshot);
    let mut oldest = snapshots.filter_map(|it| spans[sessions[it.at].seat? as usize].first).min().unwrap_or(usize::MAX);
    let is_serializable = entries.iter().skip(oldest).any(|entry| entry.effect.is_serializable);
    // A committed transaction keeps its conflicts with those that it has overlapped.
    while let Some(first) =
        spans.iter().filter(|span| is_serializable && span.last >= oldest).filter_map(|it| it.first).min()
        && first < oldest
    {
        oldest = first;
    }
    let is_retained = |entry: &&Entry| {
        let span = &spans[entry.seat as usize];
        let is_open = sessions.iter().any(|session| session.seat == Some(entry.seat));
        is_open || span.last >= oldest && (span.has_committed || is_serializable)
    };
    let (mut steps, mut writes) = (HashMap::new(), 0);
    for entry in entries.into_iter().filter(is_retained) {
        // The end of a serializable transaction counts even if that has only read.
        let is_ordered = entry.effect.may_write || is_serializable && entry.input.is_none();
        writes += usize::from(is_ordered);
        let own = steps.entry(entry.seat).or_default();
        *own = digest(&(*own, writes, Entry { seat: 0, ..entry.clone() }));
    }
    steps
}
