//! The history of calls, for properties that check a whole run.
//!
//! Calls are recorded only on request, because the history distinguishes otherwise equal states.

use overtake_recipes::StoreError;
use overtake_stores::server::{AnyReply, AnyRequest};

use crate::names::{Id, VisitIds};

/// A call as its client saw it. Times are logical: they only order starts and replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct LoggedCall {
    pub slot: usize,
    pub life: u8,
    pub request: AnyRequest,
    pub started: usize,
    /// `None` if the call is pending, has timed out, or its client has crashed.
    pub reply: Option<(usize, Result<AnyReply, StoreError>)>,
    is_pending: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct CallLog {
    pub calls: Vec<LoggedCall>,
    now: usize,
}

impl CallLog {
    /// The calls that the client still waits for, oldest first.
    pub fn pending(&mut self, slot: usize) -> impl Iterator<Item = &mut LoggedCall> {
        self.calls.iter_mut().filter(move |call| call.slot == slot && call.is_pending)
    }

    pub fn start(&mut self, slot: usize, life: u8, request: AnyRequest) {
        self.now += 1;
        self.calls.push(LoggedCall { slot, life, request, started: self.now, reply: None, is_pending: true });
    }

    /// Ends the client's pending call at `index`, with or without a reply.
    pub fn finish(&mut self, slot: usize, index: usize, reply: Option<Result<AnyReply, StoreError>>) {
        self.now += usize::from(reply.is_some());
        let reply = reply.map(|reply| (self.now, reply));
        let call = self.pending(slot).nth(index).expect("every pending call is recorded");
        call.reply = reply;
        call.is_pending = false;
    }
}

impl VisitIds for CallLog {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for call in &mut self.calls {
            call.request.names(visit);
            if let Some((_, Ok(reply))) = &mut call.reply {
                reply.names(visit);
            }
        }
    }
}
