//! One server alone, for programs that drive it themselves.

use std::convert::Infallible;
use std::fmt;
use std::hash::Hash;

use overtake_base::fault::Fault;
use overtake_base::names::{OwnerId, VisitIds};

use crate::server::Served;
use crate::{Documents, HashTable, Queues, Redis, memcached, mongodb, queues, redis};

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

/// Forwards to the inherent methods of the same names.
macro_rules! service {
    ($server:ty, $module:ident, $progress:ty $(, $normalise:ident)?) => {
        impl Service for $server {
            type Request = $module::Request;
            type Response = $module::Response;
            type Progress = $progress;
            type Inner = $module::Inner;

            fn serve(
                &mut self,
                caller: OwnerId,
                request: &Self::Request,
                progress: Option<&Self::Progress>,
            ) -> Served<Self::Response, Self::Progress> {
                Self::serve(self, caller, request, progress)
            }

            fn inner(&self) -> Vec<Self::Inner> {
                Self::inner(self)
            }

            fn fault(inner: &Self::Inner) -> Option<Fault> {
                Self::fault(inner)
            }

            fn take(&mut self, inner: &Self::Inner) {
                Self::take(self, inner);
            }

            fn describe(&self, inner: &Self::Inner) -> String {
                Self::describe(self, inner)
            }

            $(fn $normalise(&mut self) {
                Self::$normalise(self);
            })?
        }
    };
}

service!(HashTable, memcached, memcached::Progress, normalise);
service!(Documents, mongodb, mongodb::Progress);
service!(Queues, queues, Infallible);
service!(Redis, redis, redis::Progress, normalise);
