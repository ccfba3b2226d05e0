//! A blocking client of a simulated [`Server`], with an event thread, a thread for connection listeners, and a
//! background thread.
//!
//! Calls return immediately, as in a library whose I/O thread is never delayed. The event thread delivers watch and
//! session events.
mod environment;
mod server;
mod waits;
mod worker;
mod zookeeper;

use std::sync::Arc;

use overtake_recipes::ZkError;
use overtake_recipes::client::library::{CleanUp, Client as Library, Options, Remains};
use overtake_sim::zookeeper::Request;

pub use environment::Env;
pub use server::Server;
pub use waits::short;
pub use zookeeper::{Handle, HandleWatch};

use crate::error::Error;
use crate::executor::{Interrupt, Tasks, block_on};
use crate::gate::Gate;
use crate::sync::{Mutex, Part, Role, Shuttle, Threads};
use server::{Link, part};
use worker::{Listener, Worker};

/// A ZooKeeper client. Clones share the same client.
#[derive(Clone)]
pub struct Client {
    inner: Arc<Inner>,
}

struct Inner {
    server: Arc<Server>,
    place: usize,
    background: Worker,
    teller: Worker,
    listeners: Mutex<Vec<Listener>>,
    /// No listener call starts after the gate is closed.
    gate: Gate<Shuttle>,
}

impl Client {
    /// Starts and connects the client in this slot of the server.
    ///
    /// # Panics
    /// If the server has no such slot.
    pub fn start(server: &Arc<Server>, place: usize) -> Self {
        let inner = Inner {
            server: server.clone(),
            place,
            background: Worker::new("background queue"),
            teller: Worker::new("state queue"),
            listeners: Shuttle::mutex("listeners", Vec::new()),
            gate: Gate::new(),
        };
        let client = Self { inner: Arc::new(inner) };
        let this = client.clone();
        Shuttle::spawn(Role::Daemon, format!("event thread {}", place + 1), move || {
            while let Some((wakers, change)) = this.inner.server.next_event(place) {
                change.into_iter().for_each(|change| this.tell_listeners(change));
                wakers.into_iter().for_each(|waker| waker.wake());
            }
        });
        let connected = client.connect();
        assert!(connected.is_ok(), "a fresh client connects: {connected:?}");
        client
    }

    /// Opens a session, unless there is one.
    pub fn connect(&self) -> Result<(), ZkError> {
        let open = &Request::OpenSession;
        self.inner.server.serve(self.inner.place, "open a session", open, |_, _| ()).0.map(drop)
    }

    /// Returns the current session, or 0 without one.
    pub fn session(&self) -> i64 {
        let place = self.inner.place;
        let link = [Part::read(part::link(place))];
        self.inner.server.step(&link, || "looks at its session".into(), |shared| shared.members[place].session_id())
    }

    /// Passes the environment to `make`, and runs the resulting future on the calling thread.
    pub fn run<F: Future>(&self, make: impl FnOnce(Env) -> F) -> F::Output {
        self.run_or(None, make).unwrap_or_else(|_| unreachable!("nothing can interrupt it"))
    }

    /// Like [`run`](Self::run), but can be interrupted.
    pub fn run_or<F: Future>(
        &self,
        interrupt: Option<&Interrupt<Shuttle>>,
        make: impl FnOnce(Env) -> F,
    ) -> Result<F::Output, Error> {
        let tasks = Tasks::default();
        let future = make(Env::new(self.clone(), tasks.clone()));
        block_on(&tasks, interrupt, future)
    }

    /// Deletes the node with the retries of `options`, like Curator's `guaranteed()`. A failure is returned while the
    /// retries continue in the background until the session ends. A missing node is not an error.
    pub(crate) fn delete_for_certain(&self, node: String, options: Options) -> Result<(), Error> {
        self.run(|env| async move {
            let library = Library::new(env, options);
            CleanUp::new(&library, Remains::Node(node)).delete_now().await.map_err(Error::Zk)
        })
    }

    /// Closes the client and its session. Its threads end, and waiting threads are notified that the session has ended.
    pub fn close(&self) {
        let place = self.inner.place;
        let closes = || format!("client {} closes", place + 1);
        let wakers = self.inner.server.step(&[], closes, |shared| shared.close(place));
        self.inner.gate.close();
        self.inner.teller.stop();
        self.inner.background.stop();
        wakers.into_iter().for_each(|waker| waker.wake());
    }

    /// Whether it was [closed](Self::close).
    pub fn is_closed(&self) -> bool {
        self.link() == Link::Closed
    }

    fn link(&self) -> Link {
        let place = self.inner.place;
        let link = [Part::read(part::link(place))];
        self.inner.server.step(&link, || "looks at its connection".into(), |shared| shared.members[place].link)
    }
}
