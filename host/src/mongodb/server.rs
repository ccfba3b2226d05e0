//! The simulated server by itself: on a port, and for whoever compares it with a real one.

use std::cell::RefCell;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::Poll;

use bson::Document;
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents::{Request, Response};
use overtake_sim::stores::{Documents, Served, Service, inside, outside};

use super::client::{Client, Store};
use super::commands;
use super::{message, next};
use crate::machine::look;
use crate::serve::{self, Line, Pending, in_turn};

/// Documents without a world: each call is served at once.
struct Alone {
    documents: Rc<RefCell<Documents>>,
    /// Numbers of those that are open.
    transactions: RefCell<Vec<u8>>,
}

impl Store for Alone {
    fn request(&self, request: Request) -> Pin<Box<dyn Future<Output = Result<Response, StoreError>>>> {
        let (request, documents, mut progress) = (inside(request), self.documents.clone(), None);
        Box::pin(poll_fn(move |_| {
            loop {
                match documents.borrow_mut().serve(0, &request, progress.as_ref()) {
                    Served::Done(answer) => return Poll::Ready(answer.map(outside)),
                    Served::Going(going) => progress = Some(going),
                    // For another transaction. Whoever looks again asks again.
                    Served::Waits => return Poll::Pending,
                }
            }
        }))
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

    fn name(&self) -> Option<String> {
        None
    }

    fn may_repeat(&self) -> bool {
        true
    }
}

/// A simulated MongoDB.
pub struct Server(Rc<RefCell<Client>>);

impl Server {
    /// With these documents.
    pub fn new(documents: Documents) -> Self {
        let store =
            Alone { documents: Rc::new(RefCell::new(documents.for_machines())), transactions: RefCell::default() };
        Self(Rc::new(RefCell::new(Client::new(store))))
    }

    /// Its answer to a command; `None` where it waits for another transaction.
    pub fn answer(&self, command: Document) -> Option<Document> {
        look(pin!(commands::answer(self.0.clone(), command))).flatten()
    }
}

impl Default for Server {
    fn default() -> Self {
        Self::new(Documents::new())
    }
}

impl serve::Server for Server {
    type Connection = Pending;

    fn work(&mut self, line: &mut Line, open: &mut Pending) -> bool {
        in_turn(line, open, |input| {
            let (asked, command) = next(input)?;
            let is_aside = command.keys().next().is_some_and(|name| commands::is_aside(name));
            let answer = commands::answer(self.0.clone(), command);
            Some((Box::pin(async move { answer.await.map(|reply| message(asked, &reply)) }), is_aside))
        })
    }
}
