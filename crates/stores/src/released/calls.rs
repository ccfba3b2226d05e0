//! Requests, replies, progress and events as enums.

use std::fmt;
use std::hash::{Hash, Hasher};

use overtake_base::fault::Fault;
use overtake_base::names::{Id, Text, VisitIds};

use crate::server::{AnyEvent, AnyProgress, AnyReply, AnyRequest, Kind};
use crate::{Documents, HashTable, Queues, Redis, Search, memcached, mongodb, queues, redis, search};

/// A call to a store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    /// To a node of the hash table.
    HashTable(memcached::Request),
    /// To the document store.
    Documents(mongodb::Request),
    /// To the queues.
    Queues(queues::Request),
    /// To the search endpoint.
    Search(Text),
    /// To a Redis server.
    Redis(redis::Request),
}

/// A store's reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// A node of the hash table.
    HashTable(memcached::Response),
    /// The document store.
    Documents(mongodb::Response),
    /// The queues.
    Queues(queues::Response),
    /// The search endpoint.
    Search(Text),
    /// A Redis server.
    Redis(redis::Response),
}

/// The progress of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Progress {
    /// At a node of the hash table.
    HashTable(memcached::Progress),
    /// At the document store.
    Documents(mongodb::Progress),
    /// At a Redis server.
    Redis(redis::Progress),
}

/// An internal step of a store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inner {
    /// The hash table.
    HashTable(memcached::Inner),
    /// The document store.
    Documents(mongodb::Inner),
    /// The queues.
    Queues(queues::Inner),
    /// That Redis server.
    Redis(u8, redis::Inner),
}

/// Hashes a kind as the discriminant of [`Call`]. Hashes break ties between counterexamples, which stay as released.
pub(crate) fn hash_kind(kind: &Kind, hasher: &mut impl Hasher) {
    let kinds = [&memcached::KIND, &mongodb::KIND, &queues::KIND, &search::KIND, &redis::KIND];
    match kinds.iter().position(|other| *other == kind) {
        Some(discriminant) => hasher.write_isize(discriminant as isize),
        None => kind.name.hash(hasher),
    }
}

/// Converts between an enum and the erased message that it is a view of.
macro_rules! view {
    ($view:ident of $erased:ident { $($variant:ident: $server:ty),* }) => {
        #[doc(hidden)]
        impl $view {
            /// `None` for a kind of server that has no variant.
            pub fn of(message: &$erased) -> Option<Self> {
                None$(.or_else(|| message.of::<$server>().cloned().map(Self::$variant)))*
            }

            pub fn erased(&self) -> $erased {
                match self {
                    $(Self::$variant(message) => $erased::new::<$server>(Clone::clone(message)),)*
                }
            }
        }

        impl VisitIds for $view {
            fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
                match self {
                    $(Self::$variant(message) => message.names(visit),)*
                }
            }
        }
    };
}

view!(Call of AnyRequest {
    HashTable: HashTable, Documents: Documents, Queues: Queues, Search: Search, Redis: Vec<Redis>
});
view!(Answer of AnyReply {
    HashTable: HashTable, Documents: Documents, Queues: Queues, Search: Search, Redis: Vec<Redis>
});
view!(Progress of AnyProgress { HashTable: HashTable, Documents: Documents, Redis: Vec<Redis> });

impl Call {
    /// Whether the call still has an effect once its caller stops waiting. A read or a wait for a message has none.
    pub fn outlives_its_caller(&self) -> bool {
        self.erased().outlives_its_caller()
    }

    /// A view that keeps its place in a list: a request without a variant appears as a query with its text.
    #[doc(hidden)]
    pub fn lossy(request: &AnyRequest) -> Self {
        Self::of(request).unwrap_or_else(|| Self::Search(Text::new(&request.to_string())))
    }
}

impl Answer {
    /// Like [`Call::lossy`].
    #[doc(hidden)]
    pub fn lossy(reply: &AnyReply) -> Self {
        Self::of(reply).unwrap_or_else(|| Self::Search(Text::new(&reply.to_string())))
    }
}

impl Inner {
    /// The fault that it is; `None` for one that happens some time in any case.
    pub fn fault(&self) -> Option<Fault> {
        self.erased().fault()
    }

    /// `None` for a kind of server that has no variant.
    #[doc(hidden)]
    pub fn of(event: &AnyEvent) -> Option<Self> {
        (event.of::<HashTable>().cloned().map(Self::HashTable))
            .or_else(|| event.of::<Documents>().cloned().map(Self::Documents))
            .or_else(|| event.of::<Queues>().cloned().map(Self::Queues))
            .or_else(|| event.of::<Vec<Redis>>().cloned().map(|(server, event)| Self::Redis(server, event)))
    }

    pub(super) fn erased(&self) -> AnyEvent {
        match self.clone() {
            Self::HashTable(event) => AnyEvent::new::<HashTable>(event),
            Self::Documents(event) => AnyEvent::new::<Documents>(event),
            Self::Queues(event) => AnyEvent::new::<Queues>(event),
            Self::Redis(server, event) => AnyEvent::new::<Vec<Redis>>((server, event)),
        }
    }
}

/// With names as a person reads them.
impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.erased().fmt(f)
    }
}

/// With names as a person reads them.
impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.erased().fmt(f)
    }
}
