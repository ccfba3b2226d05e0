//! The environment of a recipe on one thread.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use overtake_recipes::{Environment, Watch, ZooKeeper};

use super::server::{Link, part};
use super::{Client, Handle};
use crate::executor::Tasks;
use crate::sync::Part;

/// A recipe's environment: the client, and the thread that runs the recipe.
#[derive(Clone)]
pub struct Env {
    client: Client,
    tasks: Tasks,
    created_in: Rc<Cell<i64>>,
    /// The number of consecutive retry delays while disconnected.
    pauses: Rc<Cell<usize>>,
}

/// The maximum number of consecutive retry delays that end while disconnected. Each leads to another failure, so the
/// search needs a bound.
const MOST_WHILE_DOWN: usize = 4;

impl Env {
    pub(super) fn new(client: Client, tasks: Tasks) -> Self {
        Self { client, tasks, created_in: Rc::default(), pauses: Rc::default() }
    }

    /// The session in which this run sent its last create, or 0. The client's current session may be a later one.
    pub fn created_in(&self) -> i64 {
        self.created_in.get()
    }
}

impl Environment for Env {
    type ZooKeeper = Handle;

    fn zookeeper(&self) -> Handle {
        Handle { client: self.client.clone(), created_in: self.created_in.clone() }
    }

    async fn sleep(&self, _: Duration) {
        // Before the look, so that no change of the connection goes unseen after it.
        let enough = self.pauses.get() >= MOST_WHILE_DOWN;
        let events = enough.then(|| self.zookeeper().session_events());
        match self.client.link() {
            Link::Closed => return,
            Link::Down => self.pauses.set(self.pauses.get() + 1),
            Link::Up | Link::Off => self.pauses.set(0),
        }
        if let Some(mut events) = events.filter(|_| self.pauses.get() > 0) {
            events.next().await;
        }
        self.tasks.sleep().await;
    }

    fn unique_id(&self) -> String {
        let (server, place) = (&self.client.inner.server, self.client.inner.place);
        let ids = [Part::written(part::ids(place))];
        server.step(&ids, || "draws an id".into(), |shared| shared.unique_id(place))
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        self.tasks.push(task);
    }

    fn hand_over<F: Future<Output = ()> + 'static>(&self, make: impl FnOnce(Self) -> F + Send + 'static) {
        self.client.in_background(move |env, tasks| tasks.push(make(env)));
    }
}
