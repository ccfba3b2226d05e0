//! Attributes a client's requests to the source lines that have written their bytes.

use std::collections::BTreeMap;
use std::ops::Range;

use overtake_sim::program::Context;

/// The number by which the caller knows a connection.
type ConnectionId = u32;

#[derive(Default)]
struct Stream {
    /// Each line has written the bytes up to its offset.
    writers: Vec<(usize, String)>,
    /// How many bytes the server has got.
    delivered: usize,
    /// The bytes that it has taken last.
    taken: Range<usize>,
}

impl Stream {
    /// The lines that have written the bytes that were taken last.
    fn origins(&self) -> Vec<String> {
        let (mut origins, mut start) = (Vec::new(), 0);
        for (end, origin) in &self.writers {
            let overlaps = start.max(self.taken.start) < self.taken.end.min(*end);
            if overlaps && !origin.is_empty() && !origins.contains(origin) {
                origins.push(origin.clone());
            }
            start = start.max(*end);
        }
        origins
    }
}

/// The origins of one client's requests.
#[derive(Default)]
pub struct Origins {
    streams: BTreeMap<ConnectionId, Stream>,
    /// The connections in the order in which the servers have accepted them.
    accepted: Vec<ConnectionId>,
    /// By the id of a request.
    requests: BTreeMap<usize, Vec<String>>,
    /// How many of the requests since the last observation are attributed.
    attributed: usize,
}

impl Origins {
    /// Returns `None` unless the client reports origins.
    pub fn of(ctx: &Context) -> Option<Self> {
        ctx.reports_origins().then(Self::default)
    }

    /// The client has had an observation.
    pub fn begin_poll(&mut self, ctx: &Context) {
        self.attributed = ctx.sent_requests().len();
    }

    /// This line has written the bytes of a connection up to the offset `end`.
    pub fn note_writer(&mut self, id: ConnectionId, end: usize, origin: String) {
        self.streams.entry(id).or_default().writers.push((end, origin));
    }

    /// This line has written so many bytes, which the server can read at once.
    pub(super) fn note_write(&mut self, id: ConnectionId, len: usize, origin: String) {
        self.note_delivery(id, len);
        self.note_writer(id, self.streams[&id].delivered, origin);
    }

    /// A server has accepted the connection.
    pub fn note_open(&mut self, id: ConnectionId) {
        self.accepted.push(id);
    }

    /// The server can read so many more bytes.
    pub fn note_delivery(&mut self, id: ConnectionId, len: usize) {
        self.streams.entry(id).or_default().delivered += len;
    }

    /// The server's side of a connection has run, so the new requests are its own.
    pub fn note_work(&mut self, ctx: &Context, index: usize, backlog: usize) {
        let stream = self.streams.entry(self.accepted[index]).or_default();
        let taken = stream.delivered.saturating_sub(backlog);
        if taken > stream.taken.end {
            stream.taken = stream.taken.end..taken;
        }
        let sent = ctx.sent_requests();
        for id in sent.iter().skip(self.attributed) {
            self.requests.insert(*id, stream.origins());
        }
        self.attributed = sent.len();
    }

    /// Logs the origins of the pending requests.
    pub fn end_poll(&self, ctx: &Context) {
        ctx.log_origins(|id| self.requests.get(&id).cloned().unwrap_or_default());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_has_the_lines_that_have_written_its_bytes() {
        let writers = [(10, "a:1"), (10, "a:2"), (20, ""), (30, "a:3"), (40, "a:1")];
        let writers = writers.map(|(end, origin)| (end, origin.to_owned())).to_vec();
        let origins = |taken| Stream { writers: writers.clone(), delivered: 40, taken }.origins();
        assert_eq!(origins(0..10), ["a:1"]);
        assert!(origins(10..20).is_empty());
        assert_eq!(origins(5..40), ["a:1", "a:3"]);
    }
}
