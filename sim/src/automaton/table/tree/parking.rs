//! Clients that wait at a vertex for their next input, and the limit on their number in this process.

use std::sync::atomic::{AtomicUsize, Ordering};

use overtake_platform::io;

use super::VertexId;
use crate::runner::LiveClient;
use crate::runner::history::History;

/// The descriptors that a parked client is assumed to keep open.
const DESCRIPTORS: usize = 16;
const MAX_PARKED: usize = 256;

overtake_platform::internal_static! {
    /// The parked clients of all searches in this process.
    static PARKED: AtomicUsize = AtomicUsize::new(0);
}

/// How many clients this process can keep parked.
pub(super) fn capacity() -> usize {
    (io::max_descriptors() / 2 / DESCRIPTORS).min(MAX_PARKED)
}

struct Parked {
    vertex: VertexId,
    history: History,
    client: Box<dyn LiveClient>,
    _counted: Counted,
}

struct Counted;

impl Counted {
    fn new() -> Self {
        PARKED.fetch_add(1, Ordering::Relaxed);
        Self
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        PARKED.fetch_sub(1, Ordering::Relaxed);
    }
}

/// The parked clients of one tree. The least recently used comes first.
#[derive(Default)]
pub(super) struct ParkedClients(Vec<Parked>);

impl ParkedClients {
    pub fn park(&mut self, vertex: VertexId, history: History, client: Box<dyn LiveClient>) {
        self.0.push(Parked { vertex, history, client, _counted: Counted::new() });
    }

    /// Removes the client that waits at the vertex.
    pub fn take(&mut self, vertex: VertexId) -> Option<(History, Box<dyn LiveClient>)> {
        let at = self.0.iter().rposition(|parked| parked.vertex == vertex)?;
        let Parked { history, client, .. } = self.0.remove(at);
        Some((history, client))
    }

    /// Ends the oldest clients until there is room for one more. A search always gets one.
    pub fn make_room(&mut self, max_parked: usize) {
        while !self.0.is_empty() && PARKED.load(Ordering::Relaxed) >= max_parked {
            self.0.remove(0);
        }
    }

    /// Ends all of them.
    pub fn clear(&mut self) {
        self.0.clear();
    }
}
