//! The numbers by which the server knows a client's connections.
//!
//! Those of closed connections are reused, so that a client that keeps reconnecting returns to an earlier state.

use std::cell::RefCell;
use std::rc::Rc;

use overtake_platform::Refusal;

/// The number of connections of which the server keeps nothing.
pub const ANY: u8 = u8::MAX;

/// When a number is free.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reuse {
    Now,
    /// A call that waited on the old connection would take what is meant for the new one.
    AfterDroppedCalls,
    Never,
}

#[derive(Clone, Default)]
pub struct Numbers(Rc<RefCell<Vec<Reuse>>>);

impl Numbers {
    pub fn take(&self, has_dropped_call: bool) -> u8 {
        let mut all = self.0.borrow_mut();
        let is_free = |reuse: &Reuse| *reuse == Reuse::Now || *reuse == Reuse::AfterDroppedCalls && !has_dropped_call;
        let free = all.iter().position(is_free).unwrap_or(all.len());
        let len = all.len().max(free + 1);
        all.resize(len, Reuse::Now);
        all[free] = Reuse::Never;
        let number = u8::try_from(free).ok().filter(|number| *number < ANY);
        number.unwrap_or_else(|| {
            Refusal::limit(format!("the client has more than {ANY} connections at once"), "use a smaller pool").raise()
        })
    }

    pub fn release(&self, number: u8, reuse: Reuse) {
        self.0.borrow_mut()[usize::from(number)] = reuse;
    }
}
