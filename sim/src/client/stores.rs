//! Client handles for the simulated stores.

use std::fmt;
use std::future::Future;

use futures_util::FutureExt;
use futures_util::future::Map;
use overtake_platform::Refusal;
use overtake_platform::sandbox;
use overtake_recipes::client::stores as store;
use overtake_recipes::client::stores::{Node, dht, documents, messages};
use overtake_recipes::{DataEnvironment, StoreError};

use super::context::{Context, Give as _, OpFuture};
use super::observation::Obs;
use super::operations::Kind;
use crate::names::Text;
use crate::stores::deployment::{Endpoint, ServerKind};
use crate::stores::{Answer, Call, inside, outside};

type ToAnswer = fn(Obs) -> Result<Answer, StoreError>;

impl Context {
    /// Ends the check if the world does not have this kind of server.
    pub(crate) fn needs(&self, kind: ServerKind) {
        if !self.inner.borrow().deployment.has(kind) {
            kind.missing().raise();
        }
    }

    /// Whether the search chooses the first branch of each `select!`, because the client depends on it.
    pub fn chooses_starts(&self) -> bool {
        self.inner.borrow().starts
    }

    /// Has no effect. A timer that runs while the client waits for a reply needs no special treatment.
    pub fn hurries(&self) {}

    /// Whether timers honour their durations. Otherwise a timer may fire at any moment.
    pub fn has_clock(&self) -> bool {
        self.inner.borrow().timed
    }

    /// The number of servers that the world has at this endpoint.
    #[doc(hidden)]
    pub fn servers_at(&self, endpoint: &Endpoint) -> usize {
        self.inner.borrow().deployment.count(endpoint.kind)
    }

    /// Whether the world has ZooKeeper.
    pub fn has_zookeeper(&self) -> bool {
        self.inner.borrow().deployment.has(ServerKind::ZooKeeper)
    }

    /// The ZooKeeper address to pass to a client library.
    pub fn zookeeper_address(&self) -> String {
        if let Some(real) = &self.inner.borrow().real {
            return real.zookeeper.clone().expect("the address of a ZooKeeper is given");
        }
        self.needs(ServerKind::ZooKeeper);
        Endpoint::ZOOKEEPER.address(0)
    }

    /// Whether the world has a document store.
    pub fn has_documents(&self) -> bool {
        self.inner.borrow().deployment.has(ServerKind::Documents)
    }

    /// Whether a store call may be sent again because its reply was lost.
    pub fn may_repeat_calls(&self) -> bool {
        self.inner.borrow().deployment.repeats
    }

    /// Whether the network may deliver a call twice without the caller's knowledge.
    #[doc(hidden)]
    pub fn may_duplicate_calls(&self) -> bool {
        self.inner.borrow().deployment.duplicates
    }

    /// Whether the document store has a replica.
    #[doc(hidden)]
    pub fn has_document_replica(&self) -> bool {
        self.inner.borrow().deployment.document_replica
    }

    /// The MongoDB URL to pass to a client library.
    pub fn mongodb_url(&self) -> String {
        if let Some(real) = &self.inner.borrow().real {
            return real.mongodb.clone().expect("the address of a MongoDB server is given");
        }
        self.needs(ServerKind::Documents);
        format!("mongodb://{}/?directConnection=true", Endpoint::MONGODB.address(0))
    }

    /// The number of nodes in the key-value store.
    pub fn hash_table_nodes(&self) -> usize {
        self.inner.borrow().deployment.count(ServerKind::HashTable)
    }

    /// The addresses of the key-value store's nodes, to pass to a memcached client library.
    pub fn memcached_addresses(&self) -> Vec<String> {
        if let Some(real) = &self.inner.borrow().real {
            return real.memcached.clone();
        }
        self.needs(ServerKind::HashTable);
        (0..self.hash_table_nodes()).map(|node| Endpoint::MEMCACHED.address(node)).collect()
    }

    /// Sends the call on the first poll. Dropping the future afterwards discards the reply but not the call.
    pub(super) fn call(&self, call: impl FnOnce() -> Call) -> Map<OpFuture, ToAnswer> {
        let op = sandbox::wiped(|| self.op(Kind::Call(call())));
        op.map(|obs| match obs {
            Obs::Answer(_, Some(result)) => result,
            other => unreachable!("a call answered with {other}"),
        })
    }
}

impl DataEnvironment for Context {
    type HashTable = SimHashTable;
    type Documents = SimDocuments;
    type Queues = SimQueues;
    type Search = SimSearch;

    fn hash_table(&self) -> SimHashTable {
        self.needs(ServerKind::HashTable);
        SimHashTable { ctx: self.clone() }
    }

    fn documents(&self) -> SimDocuments {
        self.needs(ServerKind::Documents);
        SimDocuments { ctx: self.clone() }
    }

    fn queues(&self) -> SimQueues {
        self.needs(ServerKind::Queues);
        SimQueues { ctx: self.clone() }
    }

    fn search(&self) -> SimSearch {
        self.needs(ServerKind::Search);
        SimSearch { ctx: self.clone() }
    }
}

macro_rules! handle {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone)]
        pub struct $name {
            ctx: Context,
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(stringify!($name))
            }
        }
    };
}

handle!(
    /// The key-value store's client.
    SimHashTable
);
handle!(
    /// The document store's client.
    SimDocuments
);
handle!(
    /// The queues' client.
    SimQueues
);
handle!(
    /// The search endpoint's client.
    SimSearch
);

impl store::HashTableClient for SimHashTable {
    fn request(&self, request: dht::Request) -> impl Future<Output = Result<dht::Response, StoreError>> {
        let call = self.ctx.call(|| Call::HashTable(inside(request)));
        call.give(|answer| match answer? {
            Answer::HashTable(response) => Ok(outside(response)),
            other => unreachable!("a node of the hash table answered with {other}"),
        })
    }

    fn owner(&self, key: &str) -> Node {
        sandbox::wiped(|| {
            let inner = self.ctx.inner.borrow();
            let table = inner.table.as_ref().unwrap_or_else(|| ServerKind::HashTable.missing().raise());
            table.owner(inner.ring, key)
        })
    }
}

impl store::DocumentsClient for SimDocuments {
    fn request(&self, request: documents::Request) -> impl Future<Output = Result<documents::Response, StoreError>> {
        let call = self.ctx.call(|| Call::Documents(inside(request)));
        call.give(|answer| match answer? {
            Answer::Documents(response) => Ok(outside(response)),
            other => unreachable!("the document store answered with {other}"),
        })
    }

    fn reserve_transaction(&self) -> u8 {
        let mut inner = self.ctx.inner.borrow_mut();
        let number = inner.transactions.trailing_ones() as u8;
        if number >= 64 {
            Refusal::limit("the client has 64 transactions open or in flight", "commit or abort each transaction")
                .raise();
        }
        inner.transactions |= 1 << number;
        number
    }

    fn release_transaction(&self, number: u8) {
        self.ctx.inner.borrow_mut().transactions &= !(1 << number);
    }
}

impl store::QueuesClient for SimQueues {
    fn request(&self, request: messages::Request) -> impl Future<Output = Result<messages::Response, StoreError>> {
        let call = self.ctx.call(|| Call::Queues(inside(request)));
        call.give(|answer| match answer? {
            Answer::Queues(response) => Ok(outside(response)),
            other => unreachable!("the queues answered with {other}"),
        })
    }
}

impl store::SearchClient for SimSearch {
    fn query(&self, text: &str) -> impl Future<Output = Result<String, StoreError>> {
        let call = self.ctx.call(|| Call::Search(Text::new(text)));
        call.give(|answer| match answer? {
            Answer::Search(results) => Ok(results.full()),
            other => unreachable!("the search endpoint answered with {other}"),
        })
    }
}
