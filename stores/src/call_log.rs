//! The history of calls, for properties that check a whole run.
//!
//! Calls are recorded only on request, because the history distinguishes otherwise equal states. [`Stores`] is
//! exhaustive and cannot gain a field, so the hash table holds the log, or else the document store.

use overtake_recipes::StoreError;

use super::{Answer, Call, Stores};
use overtake_base::names::{Id, VisitIds};

/// A call as its client saw it. Times are logical: they only order starts and replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct RecordedCall {
    /// The slot of the client.
    pub slot: usize,
    /// The call.
    pub call: Call,
    /// When the client made the call.
    pub started: usize,
    /// When the client received which reply. `None` if the call is pending, timed out, or its client crashed.
    pub reply: Option<(usize, Result<Answer, StoreError>)>,
    is_pending: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct CallLog {
    calls: Vec<RecordedCall>,
    now: usize,
}

impl CallLog {
    /// The calls that the client still waits for, oldest first.
    pub fn pending(&mut self, slot: usize) -> impl Iterator<Item = &mut RecordedCall> {
        self.calls.iter_mut().filter(move |call| call.slot == slot && call.is_pending)
    }

    pub fn start(&mut self, slot: usize, call: Call) {
        self.now += 1;
        self.calls.push(RecordedCall { slot, call, started: self.now, reply: None, is_pending: true });
    }

    /// Ends the client's pending call at `index`, with or without a reply.
    pub fn finish(&mut self, slot: usize, index: usize, reply: Option<Result<Answer, StoreError>>) {
        self.now += usize::from(reply.is_some());
        let reply = reply.map(|reply| (self.now, reply));
        let call = self.pending(slot).nth(index).expect("every pending call is recorded");
        call.reply = reply;
        call.is_pending = false;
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
        let log = match &self.dht {
            Some(table) => &table.call_log,
            None => &self.documents.as_ref()?.call_log,
        };
        log.as_ref().map(|log| &log.calls[..])
    }

    #[doc(hidden)]
    pub fn call_log_mut(&mut self) -> Option<&mut Option<CallLog>> {
        match &mut self.dht {
            Some(table) => Some(&mut table.call_log),
            None => Some(&mut self.documents.as_mut()?.call_log),
        }
    }
}

impl VisitIds for CallLog {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for call in &mut self.calls {
            call.call.names(visit);
            if let Some((_, Ok(reply))) = &mut call.reply {
                reply.names(visit);
            }
        }
    }
}
