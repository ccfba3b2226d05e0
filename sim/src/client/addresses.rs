//! A `Context` for client code that runs outside a world, against servers at given addresses.

use std::cell::RefCell;
use std::rc::Rc;

use overtake_stores::server::Kind;

use super::context::Context;
use super::operations::Inner;

/// For each kind of server, the addresses of its instances.
#[derive(Clone, Debug, Default)]
pub struct Addresses(pub Vec<(&'static Kind, Vec<String>)>);

impl Addresses {
    pub(super) fn of(&self, kind: &Kind) -> &[String] {
        self.0.iter().find(|(other, _)| *other == kind).map_or(&[], |(_, addresses)| addresses)
    }

    pub(super) fn named(&self, name: &str) -> Option<&'static Kind> {
        self.0.iter().map(|(kind, _)| *kind).find(|kind| kind.name == name)
    }

    /// Creates a context on the caller's runtime. Marks have no effect, and work completes immediately.
    pub fn host(self) -> Context {
        Context::new(Rc::new(RefCell::new(Inner { real: Some(self), ..Inner::default() })))
    }
}
