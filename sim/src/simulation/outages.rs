//! The pauses and network partitions of one run in virtual time. Each is an alternating renewal process.

use std::ops::Range;

use crate::time::Rng;
use crate::time::duration::{MILLISECOND, SECOND};
use crate::world::{Step, StepKind};

use super::Timing;
use super::conditions::{Conditions, Delay, Durations, Outage};

/// How far ahead outages are searched for one that ends a session.
pub(super) const HORIZON: u64 = 300 * SECOND;

/// The outages of one kind that hit one client, or the servers.
pub(super) struct Outages<'c> {
    kind: Outage,
    client: Option<usize>,
    gap: &'c Durations,
    length: &'c Durations,
    start: u64,
    drawn: Vec<Range<u64>>,
}

impl<'c> Outages<'c> {
    /// All that the conditions ask for. A client has no outages before its start.
    pub fn all(conditions: &'c Conditions, clients: usize, starts: &[u64]) -> Vec<Self> {
        let of = |(kind, client): (Outage, Option<usize>)| {
            let gap = conditions.delays.get(&Delay::Between(kind))?;
            let length = conditions.delays.get(&Delay::During(kind))?;
            let start = client.and_then(|client| starts.get(client)).map_or(0, |start| *start);
            Some(Self { kind, client, gap, length, start, drawn: Vec::new() })
        };
        let of_client = |client| [(Outage::ClientPause, Some(client)), (Outage::Partition, Some(client))];
        (0..clients).flat_map(of_client).chain([(Outage::ServerPause, None)]).filter_map(of).collect()
    }

    /// The first outage that is not over at the moment.
    fn next(&mut self, moment: u64, rng: &mut Rng) -> Range<u64> {
        while self.drawn.last().is_none_or(|last| last.end <= moment && last.end < u64::MAX) {
            let after = self.drawn.last().map_or(self.start, |last| last.end);
            let start = after.saturating_add(self.gap.sample(rng).max(MILLISECOND));
            self.drawn.push(start..start.saturating_add(self.length.sample(rng)));
        }
        let place = self.drawn.partition_point(|outage| outage.end <= moment);
        self.drawn[place.min(self.drawn.len() - 1)].clone()
    }

    /// When a step that is due at the moment can happen.
    pub fn postpone(&mut self, step: Step, due: u64, rng: &mut Rng) -> u64 {
        use StepKind::*;
        let blocks = match self.kind {
            Outage::ClientPause => matches!(step.kind, Deliver | Answer | Ring | Reconnect | Notice | Local | NoAnswer),
            Outage::Partition => matches!(step.kind, Deliver | Answer | Ring | Reconnect | Notice | Serve | Call),
            Outage::ServerPause => matches!(step.kind, Serve | Call | Accept | Commit | Apply),
        };
        if !blocks || self.client.is_some_and(|client| step.client() != Some(client)) {
            return due;
        }
        let outage = self.next(due, rng);
        if outage.contains(&due) { outage.end } else { due }
    }

    /// When the client's session expires because an outage outlasts its timeout.
    pub fn expiry(&mut self, client: usize, now: u64, timing: &Timing, rng: &mut Rng) -> Option<u64> {
        let mut moment = now;
        while self.client == Some(client) && moment < now.saturating_add(HORIZON) {
            let outage = self.next(moment, rng);
            let (_, expires) = timing.silence(outage.start.max(now), rng);
            if expires < outage.end {
                return Some(expires);
            }
            moment = outage.end;
        }
        None
    }
}
