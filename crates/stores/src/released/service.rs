//! One server alone, for programs that drive it themselves.

use std::fmt;
use std::hash::Hash;

use overtake_base::fault::Fault;
use overtake_base::names::{OwnerId, VisitIds};

use crate::server::Served;

/// A store.
pub trait Service: Clone + fmt::Debug + PartialEq + Eq + Hash + VisitIds {
    /// What is asked.
    type Request;
    /// What is answered.
    type Response;
    /// How far a call has come that needs several steps.
    type Progress;
    /// What may happen inside.
    type Inner;

    /// One step of a call by the client `caller` (a name of its slot: two calls of one client have the same).
    fn serve(
        &mut self,
        caller: OwnerId,
        request: &Self::Request,
        progress: Option<&Self::Progress>,
    ) -> Served<Self::Response, Self::Progress>;

    /// What may happen inside now, always in the same order for the same value.
    fn inner(&self) -> Vec<Self::Inner>;

    /// The fault that an inner step is; `None` for one that happens some time in any case.
    fn fault(inner: &Self::Inner) -> Option<Fault>;

    /// Takes an inner step.
    fn take(&mut self, inner: &Self::Inner);

    /// An inner step as a person reads it; unique among those that may happen now.
    fn describe(&self, inner: &Self::Inner) -> String;

    /// Restores the order of what is kept in the order of names, after names were changed.
    fn normalise(&mut self) {}
}
