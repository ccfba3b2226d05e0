//! The surroundings of a recipe on one thread.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use overtake_recipes::{Environment, Watch, ZooKeeper};

use super::server::{Link, part};
use super::{Client, Handle};
use crate::executor::Tasks;
use crate::sync::Part;

/// What a recipe sees of its surroundings: the client, and the thread that it runs on.
#[derive(Clone)]
pub struct Env {
    client: Client,
    tasks: Tasks,
    created_in: Rc<Cell<i64>>,
    /// Pauses in a row while the connection was broken.
    pauses: Rc<Cell<usize>>,
}

/// How many pauses may end in a row while a connection is broken. Each ends in another failure, and without a bound
/// there would be no end to them.
const MOST_WHILE_DOWN: usize = 4;

impl Env {
    pub(super) fn new(client: Client, tasks: Tasks) -> Self {
        Self { client, tasks, created_in: Rc::default(), pauses: Rc::default() }
    }

    /// The session in which the last create of this run was sent, 0 for none. The client may have another one by now: what
    /// was created is not of that.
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
