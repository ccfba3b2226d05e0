//! A `Context` for a closure that runs in a process of its own, and whose marks and steps are relayed to the checker.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use super::addresses::Addresses;
use super::context::Context;
use super::observation::Observation;
use super::operations::{Inner, Kind};

/// A step of the client that is not a request to a server.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum LocalStep {
    /// `work`, with its label.
    Work(&'static str),
    /// `sleep`.
    Timer(Duration),
    /// `choose`, with the number of alternatives.
    Choice(u8),
    /// `interrupted`.
    Interrupt,
}

/// The way to the checker.
pub trait Remote {
    /// Sets a mark.
    fn mark(&self, name: &str, value: Option<&str>);
    /// Removes a mark.
    fn unmark(&self, name: &str);
    /// A random UUID.
    fn unique_id(&self) -> String;
    /// Starts a step, and later calls `complete` with the chosen number, if any. Dropping the result cancels it.
    fn start(&self, step: LocalStep, complete: Box<dyn FnOnce(u8)>) -> Box<dyn Any>;
}

pub(crate) struct Link {
    pub remote: Box<dyn Remote>,
    /// The steps in progress, by their operations.
    pub steps: BTreeMap<usize, Box<dyn Any>>,
}

impl std::fmt::Debug for Link {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Link")
    }
}

impl Addresses {
    /// Like [`host`](Self::host), but marks and steps go to `remote`.
    #[doc(hidden)]
    pub fn remote_host(self, remote: impl Remote + 'static) -> Context {
        let ctx = self.host();
        ctx.inner.borrow_mut().link = Some(Box::new(Link { remote: Box::new(remote), steps: BTreeMap::new() }));
        ctx
    }
}

/// Relays a new operation, if the client has a link.
pub(super) fn relay(shared: &Rc<RefCell<Inner>>, id: usize) {
    let inner = &mut *shared.borrow_mut();
    let Some(link) = &mut inner.link else { return };
    let step = match inner.ops[id].kind {
        Kind::Work(label) => LocalStep::Work(label),
        Kind::Timer(nanos) => LocalStep::Timer(Duration::from_nanos(nanos)),
        Kind::Choice(alternatives) => LocalStep::Choice(alternatives),
        _ => LocalStep::Interrupt,
    };
    let shared = shared.clone();
    let complete = move |chosen| {
        let op = &mut shared.borrow_mut().ops[id];
        op.ends(if matches!(op.kind, Kind::Choice(_)) { Observation::Choice(0, chosen) } else { Observation::Fire(0) });
        op.waker.take().into_iter().for_each(std::task::Waker::wake);
    };
    link.steps.insert(id, link.remote.start(step, Box::new(complete)));
}
