//! What the protocol needs from its surroundings: a world of a search, or a server on a port.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::{Mutex, PoisonError};

use bson::oid::ObjectId;
use overtake_recipes::client::stores::DocumentsClient;
use overtake_recipes::client::stores::documents::{Request, Response};
use overtake_recipes::{DataEnvironment, Environment, StoreError};
use overtake_sim::program::Context;
use overtake_sim::stores::documents::options::Options;

pub type Pending<T> = Pin<Box<dyn Future<Output = T>>>;

/// Facts about the deployment that never change.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    pub is_search: bool,
    pub is_process: bool,
    pub has_replica: bool,
    /// A driver may have to retry a write.
    pub may_retry: bool,
    /// The network may deliver a call twice.
    pub may_duplicate: bool,
}

pub trait Store {
    fn setup(&self) -> Setup;
    /// Sends a request that may be blocked for at most `max_time` milliseconds.
    fn request(
        &self,
        request: Request,
        options: Options,
        max_time: Option<i64>,
    ) -> Pending<Result<Response, StoreError>>;
    /// A nondeterministic choice. A search tries both values.
    fn choose(&self) -> Pending<bool>;
    /// A number that no open transaction has.
    fn reserve(&self) -> u8;
    /// Makes that number available again.
    fn release(&self, number: u8);
    /// A name for an `ObjectId` whose time is so many seconds after the start; `None` if it keeps its own, as a
    /// constant does. The program has named `count` before.
    fn name(&self, id: ObjectId, seconds: u32, count: usize) -> Option<String>;
}

/// Interns the name of a collection for the life of the process.
pub fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = names.get(name) {
        return known;
    }
    let name: &'static str = Box::leak(name.to_owned().into_boxed_str());
    names.insert(name);
    name
}

impl Store for Context {
    fn setup(&self) -> Setup {
        Setup {
            is_search: true,
            is_process: self.process_setup().is_some(),
            has_replica: self.has_document_replica(),
            may_retry: self.may_repeat_calls(),
            may_duplicate: self.may_duplicate_calls(),
        }
    }

    fn request(
        &self,
        mut request: Request,
        mut options: Options,
        max_time: Option<i64>,
    ) -> Pending<Result<Response, StoreError>> {
        // Any wait may last longer than any limit.
        options.times_out = max_time.is_some();
        request.collection = intern(&options.attach(request.collection));
        let documents = self.documents();
        Box::pin(async move { documents.request(request).await })
    }

    fn choose(&self) -> Pending<bool> {
        let choice = Context::choose(self, 2);
        Box::pin(async move { choice.await == 1 })
    }

    fn reserve(&self) -> u8 {
        self.documents().reserve_transaction()
    }

    fn release(&self, number: u8) {
        self.documents().release_transaction(number);
    }

    fn name(&self, id: ObjectId, seconds: u32, count: usize) -> Option<String> {
        if !self.has_generated_object_id(&id.to_hex(), seconds) {
            return None;
        }
        // The prefix is a date in 2001. With a date in the past, a client does not take such an id for its own.
        Some(if self.is_setup_with_many_ids() { format!("3b9aca01{count:016x}") } else { self.unique_id() })
    }
}
