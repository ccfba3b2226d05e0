//! A client for threads: an event thread that delivers, a thread for listeners of the connection's state, and a background thread; over a
//! simulated [`Server`].
//!
//! Calls are answered at once, as by a library whose input thread is never held up. Watches and the session's events go through
//! the event thread.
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

/// A client. Clones are the same client.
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
    /// No call of a listener begins after it is closed.
    gate: Gate<Shuttle>,
}

impl Client {
    /// The client at that place of the server, connected.
    ///
    /// # Panics
    /// When the server has no such place.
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

    /// The current session, 0 for none.
    pub fn session(&self) -> i64 {
        let place = self.inner.place;
        let link = [Part::read(part::link(place))];
        self.inner.server.step(&link, || "looks at its session".into(), |shared| shared.members[place].session_id())
    }

    /// Runs what `make` makes of the surroundings, on the calling thread.
    pub fn run<F: Future>(&self, make: impl FnOnce(Env) -> F) -> F::Output {
        self.run_or(None, make).unwrap_or_else(|_| unreachable!("nothing can interrupt it"))
    }

    /// As [`run`](Self::run), until it is interrupted.
    pub fn run_or<F: Future>(
        &self,
        interrupt: Option<&Interrupt<Shuttle>>,
        make: impl FnOnce(Env) -> F,
    ) -> Result<F::Output, Error> {
        let tasks = Tasks::default();
        let future = make(Env::new(self.clone(), tasks.clone()));
        block_on(&tasks, interrupt, future)
    }

    /// Deletes the node as often as `options` say: Curator's `guaranteed()`. When that fails the error is returned, and the background
    /// goes on as long as the session lives. A node that is gone is no error.
    pub(crate) fn delete_for_certain(&self, node: String, options: Options) -> Result<(), Error> {
        self.run(|env| async move {
            let library = Library::new(env, options);
            CleanUp::new(&library, Remains::Node(node)).delete_now().await.map_err(Error::Zk)
        })
    }

    /// Ends the client: its session is closed, its threads end, and threads that wait are told that the session is over.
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
