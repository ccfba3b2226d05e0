//! The simulated server by itself: on a port, and for whoever compares it with a real one.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;

use bson::Document;
use futures_util::FutureExt;
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::{Request, Response};
use overtake_sim::stores::documents::Inner;
use overtake_sim::stores::documents::options::Options;
use overtake_sim::stores::{Documents, Served, Service, inside, outside};

use super::client::Client;
use super::commands;
use super::connection::next_exchange;
use super::store::{self, Setup, Store, intern};
use crate::transport::port::{self, Line};
use crate::transport::sequential::{self, Exchange};

/// Documents without a world: each call is served at once.
#[derive(Default)]
struct Alone {
    documents: RefCell<Documents>,
    /// Milliseconds since 1970.
    now: Cell<i64>,
    /// Numbers of those that are open.
    transactions: RefCell<Vec<u8>>,
}

impl Store for Rc<Alone> {
    fn setup(&self) -> Setup {
        let has_replica = self.documents.borrow().has_replica();
        Setup { is_search: false, is_process: false, has_replica, may_retry: true, may_duplicate: false }
    }

    fn request(
        &self,
        request: Request,
        mut options: Options,
        max_time: Option<i64>,
    ) -> store::Pending<Result<Response, StoreError>> {
        let deadline = max_time.map(|limit| self.now.get().saturating_add(limit));
        let collection = request.collection;
        let (mut request, store, mut progress) = (inside(request), self.clone(), None);
        Box::pin(poll_fn(move |_| {
            options.times_out = deadline.is_some_and(|deadline| store.now.get() >= deadline);
            request.collection = intern(&options.attach(collection));
            let mut documents = store.documents.borrow_mut();
            loop {
                match documents.serve(0, &request, progress.as_ref()) {
                    Served::Done(answer) => return Poll::Ready(answer.map(outside)),
                    Served::Going(going) => progress = Some(going),
                    Served::Waits => match documents.inner().into_iter().find(|step| *step != Inner::Stop) {
                        // A replica catches up only when a call waits.
                        Some(step) => documents.take(&step),
                        // The call waits for a transaction, and tries again when it is next polled.
                        None => return Poll::Pending,
                    },
                }
            }
        }))
    }

    fn choose(&self) -> store::Pending<bool> {
        Box::pin(async { false })
    }

    fn reserve(&self) -> u8 {
        let mut open = self.transactions.borrow_mut();
        let number = (1..=u8::MAX).find(|number| !open.contains(number)).expect("fewer than 256 transactions");
        open.push(number);
        number
    }

    fn release(&self, number: u8) {
        self.transactions.borrow_mut().retain(|open| *open != number);
    }

    fn name(&self, _: bson::oid::ObjectId, _: u32, _: usize) -> Option<String> {
        None
    }
}

/// A simulated MongoDB.
pub struct Server {
    client: Rc<RefCell<Client>>,
    store: Rc<Alone>,
}

impl Server {
    /// With these documents.
    pub fn new(documents: Documents) -> Self {
        let store = Rc::new(Alone { documents: RefCell::new(documents.for_machines()), ..Alone::default() });
        Self { client: Rc::new(RefCell::new(Client::new(store.clone()))), store }
    }

    /// Its answer to a command; `None` where it waits for another transaction.
    pub fn answer(&self, command: Document) -> Option<Document> {
        commands::answer(&self.client, Ok(command)).now_or_never().flatten()
    }
}

impl Default for Server {
    fn default() -> Self {
        Self::new(Documents::new())
    }
}

impl port::Server for Server {
    type Connection = Option<Exchange>;

    fn work(&mut self, line: &mut Line, pending: &mut Self::Connection) -> bool {
        let port = line.to.port();
        sequential::drive(line, pending, |input| next_exchange(&self.client, port, input))
    }

    fn set_time(&mut self, now: i64) {
        self.store.now.set(now);
        self.store.documents.borrow_mut().advance_to(now);
    }
}
