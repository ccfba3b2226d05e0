//! A standalone memcached server, for a real port.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::future::ready;
use std::rc::Rc;

use futures_util::FutureExt;
use overtake_recipes::StoreError;
use overtake_recipes::client::stores::dht::{Expiration, Node, Request, Response, Updated};
use overtake_sim::names::Text;
use overtake_sim::stores::dht::Inner;
use overtake_sim::stores::{HashTable, Served, Service, inside, outside};

use super::backend::{Ask, Backend, Failure};
use super::connection::{exchange, execute};
use super::request::{Command, ERROR, Parser};
use crate::transport::port::{self, Line, catch_limit};
use crate::transport::sequential::{self, Exchange};

/// One node, with a clock: in a world an item may expire at any moment.
struct Table {
    table: HashTable,
    now: i64,
    /// When items expire, in milliseconds since 1970.
    deadlines: HashMap<String, i64>,
    /// The same entries, earliest first.
    queue: BTreeSet<(i64, String)>,
    hits: i64,
    misses: i64,
}

impl Default for Table {
    fn default() -> Self {
        Self {
            table: HashTable::memcached(1),
            now: 0,
            deadlines: HashMap::new(),
            queue: BTreeSet::new(),
            hits: 0,
            misses: 0,
        }
    }
}

impl Table {
    fn request(&mut self, request: &Request) -> Result<Response, StoreError> {
        let response = match request {
            // Nothing can interleave here, and the table's stepwise batch takes quadratic time.
            Request::GetMany(node, keys) => {
                let get = |key: &String| match self.request(&Request::Get(*node, key.clone()))? {
                    Response::Item(item) => Ok(item),
                    other => unreachable!("the node answered with {other:?}"),
                };
                Response::Items(keys.iter().map(get).collect::<Result<_, StoreError>>()?)
            }
            _ => match self.table.serve(0, &inside(request.clone()), None) {
                Served::Done(answer) => outside(answer?),
                Served::Going(_) | Served::Waits => unreachable!("a request for one key takes one step"),
            },
        };
        match (request, &response) {
            (Request::Set(_, key, _, until), _)
            | (Request::Put(_, key, _, until), Response::Was(true) | Response::Item(_))
            | (Request::Replace(_, key, _, until) | Request::Touch(_, key, until), Response::Was(true))
            | (Request::Update(_, key, _, _, Some(until)), Response::Updated(Updated::Stored))
            | (Request::GetAndTouch(_, key, until), Response::Item(Some(_))) => self.schedule(key, *until),
            (Request::Get(..), Response::Item(Some(_))) => self.hits += 1,
            (Request::Get(..), _) => self.misses += 1,
            _ => {}
        }
        Ok(response)
    }

    fn schedule(&mut self, key: &str, until: Expiration) {
        if let Some(old) = self.deadlines.remove(key) {
            self.queue.remove(&(old, key.into()));
        }
        if let Expiration::After(life) = until {
            let deadline = self.now + life.as_millis() as i64;
            self.deadlines.insert(key.into(), deadline);
            self.queue.insert((deadline, key.into()));
        }
    }

    fn counters(&self) -> [(&'static str, i64); 4] {
        let items = self.table.nodes()[0].items().len() as i64;
        [("time", self.now / 1000), ("curr_items", items), ("get_hits", self.hits), ("get_misses", self.misses)]
    }
}

/// A simulated memcached.
#[derive(Clone, Default)]
pub struct Server(Rc<RefCell<Table>>);

impl Server {
    fn reply(&self, command: &Command) -> String {
        let (table, counters) = (self.0.clone(), self.0.borrow().counters());
        let ask: Ask = Box::new(move |request| Box::pin(ready(table.borrow_mut().request(&request))));
        let backend = Backend { ask: &ask, node: Node(0), counters: &counters };
        let outcome = execute(&backend, command).now_or_never().expect("the table answers at once");
        outcome.unwrap_or_else(|failure| match failure {
            Failure::Rejected(line) => command.rejection(line),
            Failure::UnknownCommand(_) => format!("{ERROR}\r\n"),
            Failure::Unsupported(what) => format!("SERVER_ERROR {what}\r\n"),
            Failure::Unanswered(error) => format!("SERVER_ERROR {error}\r\n"),
        })
    }
}

impl port::Server for Server {
    type Connection = (Parser, Option<Exchange>);

    fn work(&mut self, line: &mut Line, (parser, pending): &mut Self::Connection) -> bool {
        sequential::drive(line, pending, |input| {
            let server = self.clone();
            Some(exchange(parser.next(input)?, async move |command| {
                Some(catch_limit(|| server.reply(&command)).unwrap_or_else(|why| format!("SERVER_ERROR {why}\r\n")))
            }))
        })
    }

    fn set_time(&mut self, now: i64) {
        let node = &mut *self.0.borrow_mut();
        node.now = now;
        while let Some((_, key)) = node.queue.first().filter(|(deadline, _)| *deadline <= now).cloned() {
            node.schedule(&key, Expiration::Never);
            node.table.take(&Inner::Expires(Node(0), Text::new(&key)));
        }
    }

    const FAULTS: &[&str] = &["restart"];

    fn inject(&mut self, fault: &[&str]) -> Option<String> {
        let ["restart"] = fault else { return None };
        self.0.replace_with(|old| Table { now: old.now, ..Table::default() });
        Some("it is empty".into())
    }
}
