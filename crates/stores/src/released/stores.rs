//! The servers as a struct, and each as a [`Service`].

use std::any::Any;
use std::convert::Infallible;

use overtake_base::fault::Fault;
use overtake_base::names::{Id, OwnerId, VisitIds};

use super::{Answer, Call, Inner, Progress, Service};
use crate::server::{AnyServer, Kind, Served, absent};
use crate::{Documents, HashTable, Queues, Redis, Search, memcached, mongodb, queues, redis};

#[doc(hidden)]
#[deprecated(note = "use `HashTable`")]
pub type Dht = HashTable;
#[doc(hidden)]
#[deprecated(note = "use `Queues`")]
pub type Messages = Queues;

/// The stores of a world.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stores {
    /// The hash table.
    pub dht: Option<HashTable>,
    /// The document store.
    pub documents: Option<Documents>,
    /// The queues.
    pub messages: Option<Queues>,
    /// The search endpoint.
    pub search: Option<Search>,
    /// Redis servers that know nothing of each other.
    pub redis: Vec<Redis>,
}

const RELEASED: &str = "each server in `Stores` has its variant";

impl Stores {
    /// Records that the client has crashed. Its transactions will be aborted and its messages redelivered, and its
    /// connections are closed.
    pub fn died(&mut self, client: OwnerId) {
        self.servers_mut().for_each(|server| server.died(client));
    }

    /// Whether there is any.
    #[inline]
    pub fn any(&self) -> bool {
        self.servers().next().is_some()
    }

    /// Restores the order of everything inside after names were changed.
    pub fn normalise(&mut self) {
        self.servers_mut().for_each(|server| server.normalise());
    }

    /// One step of a call.
    ///
    /// # Panics
    /// When the store that is called is not there.
    pub fn serve(&mut self, caller: OwnerId, call: &Call, progress: Option<&Progress>) -> Served<Answer, Progress> {
        let (request, progress) = (call.erased(), progress.map(Progress::erased));
        match self.at_mut(request.kind()).serve(caller, &request, progress.as_ref()) {
            Served::Done(result) => Served::Done(result.map(|reply| Answer::of(&reply).expect(RELEASED))),
            Served::Going(progress) => Served::Going(Progress::of(&progress).expect(RELEASED)),
            Served::Waits => Served::Waits,
        }
    }

    /// Lists the enabled internal steps.
    pub fn inner(&self) -> Vec<Inner> {
        self.servers().flat_map(|server| server.events()).map(|event| Inner::of(&event).expect(RELEASED)).collect()
    }

    /// Takes an inner step.
    pub fn take(&mut self, inner: &Inner) {
        let event = inner.erased();
        self.at_mut(event.kind()).take(&event);
    }

    /// Returns the process whose key expires in this step because it is no longer renewed.
    pub fn left_by(&self, inner: &Inner) -> Option<OwnerId> {
        let event = inner.erased();
        self.get(event.kind())?.left_by(&event)
    }

    /// An inner step as a person reads it.
    pub fn describe(&self, inner: &Inner) -> String {
        let event = inner.erased();
        self.get(event.kind()).unwrap_or_else(|| absent(event.kind())).describe_event(&event)
    }

    /// Lists the stored items, each with a stable name and its value. Equal stores list them in the same order.
    pub fn contents(&self) -> Vec<(String, String)> {
        self.servers().flat_map(|server| server.contents()).collect()
    }

    #[inline]
    pub(crate) fn servers(&self) -> impl Iterator<Item = &dyn AnyServer> {
        let servers: [Option<&dyn AnyServer>; 5] = [
            self.dht.as_ref().map(|it| it as _),
            self.documents.as_ref().map(|it| it as _),
            self.messages.as_ref().map(|it| it as _),
            self.search.as_ref().map(|it| it as _),
            if self.redis.is_empty() { None } else { Some(&self.redis) },
        ];
        servers.into_iter().flatten()
    }

    #[inline]
    pub(crate) fn servers_mut(&mut self) -> impl Iterator<Item = &mut dyn AnyServer> {
        let servers: [Option<&mut dyn AnyServer>; 5] = [
            self.dht.as_mut().map(|it| it as _),
            self.documents.as_mut().map(|it| it as _),
            self.messages.as_mut().map(|it| it as _),
            self.search.as_mut().map(|it| it as _),
            if self.redis.is_empty() { None } else { Some(&mut self.redis) },
        ];
        servers.into_iter().flatten()
    }

    /// Stores the server in its field, or returns it if it has none.
    pub(crate) fn adopt(&mut self, server: Box<dyn AnyServer>) -> Option<Box<dyn AnyServer>> {
        let any: &dyn Any = &*server;
        let adopted = (any.downcast_ref::<HashTable>().map(|it| self.dht = Some(it.clone())))
            .or_else(|| any.downcast_ref::<Documents>().map(|it| self.documents = Some(it.clone())))
            .or_else(|| any.downcast_ref::<Queues>().map(|it| self.messages = Some(it.clone())))
            .or_else(|| any.downcast_ref::<Search>().map(|it| self.search = Some(*it)))
            .or_else(|| any.downcast_ref::<Vec<Redis>>().map(|it| self.redis.clone_from(it)));
        adopted.is_none().then_some(server)
    }

    fn get(&self, kind: &Kind) -> Option<&dyn AnyServer> {
        self.servers().find(|server| server.kind() == kind)
    }

    fn at_mut(&mut self, kind: &Kind) -> &mut dyn AnyServer {
        self.servers_mut().find(|server| server.kind() == kind).unwrap_or_else(|| absent(kind))
    }
}

impl VisitIds for Stores {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.servers_mut().for_each(|server| server.names(visit));
        self.call_log_mut().into_iter().for_each(|log| log.names(visit));
    }
}

impl From<HashTable> for Stores {
    fn from(table: HashTable) -> Self {
        Self { dht: Some(table), ..Self::default() }
    }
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
