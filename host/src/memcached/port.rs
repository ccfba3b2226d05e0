//! The server on a port of this machine.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::ready;
use std::rc::Rc;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::dht::{Expiration, Node, Request, Response, Updated};
use overtake_sim::names::Text;
use overtake_sim::stores::dht::Inner;
use overtake_sim::stores::{HashTable, Served, Service, inside, outside};

use super::{Ask, answer, next};
use crate::serve::{self, Line, Pending, in_turn};

/// One node, with a clock: in a world an item may expire at any moment.
struct Table {
    table: HashTable,
    now: i64,
    /// When items expire, in milliseconds since 1970.
    deadlines: BTreeMap<String, i64>,
}

impl Table {
    fn request(&mut self, request: &Request) -> Result<Response, StoreError> {
        let (inside, mut progress) = (inside(request.clone()), None);
        let response = loop {
            match self.table.serve(0, &inside, progress.as_ref()) {
                Served::Done(answer) => break outside(answer?),
                Served::Going(going) => progress = Some(going),
                Served::Waits => unreachable!("a hash table does not wait"),
            }
        };
        let until = match (request, &response) {
            (Request::Set(_, key, _, until), _)
            | (Request::Put(_, key, _, until) | Request::Replace(_, key, _, until), Response::Was(true))
            | (Request::Update(_, key, _, _, Some(until)), Response::Updated(Updated::Stored))
            | (Request::Touch(_, key, until), Response::Was(true))
            | (Request::GetAndTouch(_, key, until), Response::Item(Some(_))) => Some((key, until)),
            _ => None,
        };
        match until {
            Some((key, Expiration::After(life))) => {
                self.deadlines.insert(key.clone(), self.now + life.as_millis() as i64);
            }
            Some((key, _)) => drop(self.deadlines.remove(key)),
            None => {}
        }
        Ok(response)
    }
}

/// A simulated memcached.
pub struct Server(Rc<RefCell<Table>>);

impl Default for Server {
    fn default() -> Self {
        Self(Rc::new(RefCell::new(Table { table: HashTable::memcached(1), now: 0, deadlines: BTreeMap::new() })))
    }
}

impl serve::Server for Server {
    type Connection = Pending;

    fn work(&mut self, line: &mut Line, open: &mut Pending) -> bool {
        in_turn(line, open, |input| {
            let (command, table) = (next(input)?, self.0.clone());
            let ask: Ask = Box::new(move |request| Box::pin(ready(table.borrow_mut().request(&request))));
            let reply = async move { answer(&ask, Node(0), command).await.ok().map(String::into_bytes) };
            Some((Box::pin(reply), false))
        })
    }

    fn pass(&mut self, now: i64) {
        let Table { table, now: clock, deadlines } = &mut *self.0.borrow_mut();
        *clock = now;
        deadlines.retain(|key, deadline| {
            let expires = Inner::Expires(Node(0), Text::new(key));
            if *deadline <= now && table.inner().contains(&expires) {
                table.take(&expires);
            }
            *deadline > now
        });
    }

    const FAULTS: &[&str] = &["restart"];

    fn strike(&mut self, fault: &[&str]) -> Option<String> {
        let ["restart"] = fault else { return None };
        let Table { table, deadlines, .. } = &mut *self.0.borrow_mut();
        deadlines.clear();
        table.take(&Inner::StartsAgain(Node(0)));
        Some("it is empty".into())
    }
}
