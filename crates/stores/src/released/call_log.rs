//! The history of calls, as [`Stores`] shows it.
//!
//! That struct has no field for it, so the hash table holds this view of the engine's log, or else the document store.

use overtake_base::names::{Id, VisitIds};
use overtake_recipes::StoreError;

use super::{Answer, Call, Stores};

/// A call as its client saw it. Times are logical: they only order starts and replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct RecordedCall {
    /// The slot of the client.
    pub slot: usize,
    /// How often that client had been restarted.
    pub life: u8,
    /// The call.
    pub call: Call,
    /// When the client made the call.
    pub started: usize,
    /// When the client received which reply. `None` if the call is pending, timed out, or its client crashed.
    pub reply: Option<(usize, Result<Answer, StoreError>)>,
}

pub(crate) type CallLog = Vec<RecordedCall>;

impl RecordedCall {
    #[doc(hidden)]
    pub fn new(
        (slot, life): (usize, u8),
        call: Call,
        started: usize,
        reply: Option<(usize, Result<Answer, StoreError>)>,
    ) -> Self {
        Self { slot, life, call, started, reply }
    }
}

impl Stores {
    /// Records calls from now on. Has no effect without a hash table or a document store.
    pub fn record_calls(&mut self) {
        if let Some(log) = self.call_log_mut() {
            log.get_or_insert_default();
        }
    }

    /// The calls so far, in the order of their start, if they are [recorded](Self::record_calls).
    pub fn recorded_calls(&self) -> Option<&[RecordedCall]> {
        match &self.dht {
            Some(table) => table.call_log.as_deref(),
            None => self.documents.as_ref()?.call_log.as_deref(),
        }
    }

    /// A copy that shows these calls.
    #[doc(hidden)]
    pub fn showing_calls(&self, calls: Vec<RecordedCall>) -> Self {
        let mut copy = self.clone();
        if let Some(log) = copy.call_log_mut() {
            *log = Some(calls);
        }
        copy
    }

    pub(super) fn call_log_mut(&mut self) -> Option<&mut Option<CallLog>> {
        match &mut self.dht {
            Some(table) => Some(&mut table.call_log),
            None => Some(&mut self.documents.as_mut()?.call_log),
        }
    }
}

impl VisitIds for RecordedCall {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.call.names(visit);
        if let Some((_, Ok(reply))) = &mut self.reply {
            reply.names(visit);
        }
    }
}
