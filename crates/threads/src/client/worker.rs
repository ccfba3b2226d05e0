//! A client's worker threads. One continues work after its caller has returned. The other notifies connection listeners
//! asynchronously, in order, and never on the event thread.

use std::sync::Arc;
use std::task::{Context, Waker};

use overtake_recipes::client::library::ConnectionState;

use super::{Client, Env, Inner};
use crate::executor::Tasks;
use crate::sync::{Mutex, Role, Shuttle, Threads};
use crate::wake::{EVENT, WakeCell};

type Job = Box<dyn FnOnce(Env, &Tasks) + Send>;
pub(super) type Listener = Arc<dyn Fn(ConnectionState) + Send + Sync>;

/// The job queue of a thread, which starts with the first job.
pub(super) struct Worker(Mutex<Queue>);

struct Queue {
    jobs: Vec<Job>,
    cell: Option<Arc<WakeCell<Shuttle>>>,
    runs: bool,
    stopped: bool,
}

impl Worker {
    pub fn new(name: &'static str) -> Self {
        Self(Shuttle::mutex(name, Queue { jobs: Vec::new(), cell: None, runs: false, stopped: false }))
    }

    pub fn stop(&self) {
        let mut queue = Shuttle::lock(&self.0);
        queue.stopped = true;
        let cell = queue.cell.clone();
        drop(queue);
        if let Some(cell) = cell {
            cell.post(EVENT);
        }
    }
}

impl Client {
    /// Hands a job to the background thread.
    pub(crate) fn in_background(&self, job: impl FnOnce(Env, &Tasks) + Send + 'static) {
        self.hand_over("background", |inner| &inner.background, Box::new(job));
    }

    fn hand_over(&self, name: &str, worker: fn(&Inner) -> &Worker, job: Job) {
        let mut queue = Shuttle::lock_parts(&worker(&self.inner).0, &[], || format!("hands work to the {name}"));
        if queue.stopped {
            return;
        }
        queue.jobs.push(job);
        let (cell, runs) = (queue.cell.clone(), std::mem::replace(&mut queue.runs, true));
        drop(queue);
        if let Some(cell) = cell {
            cell.post(EVENT);
        }
        if !runs {
            let this = self.clone();
            Shuttle::spawn(Role::Daemon, format!("{name} {}", self.inner.place + 1), move || {
                this.work(worker(&this.inner))
            });
        }
    }

    /// The body of the thread.
    fn work(&self, worker: &Worker) {
        let cell = Arc::new(WakeCell::<Shuttle>::new());
        let waker = Waker::from(cell.clone());
        let tasks = Tasks::default();
        loop {
            let mut queue = Shuttle::lock_parts(&worker.0, &[], || "looks for work".into());
            queue.cell.get_or_insert_with(|| cell.clone());
            if queue.stopped {
                return;
            }
            let jobs = std::mem::take(&mut queue.jobs);
            drop(queue);
            jobs.into_iter().for_each(|job| job(Env::new(self.clone(), tasks.clone()), &tasks));
            tasks.poll(&mut Context::from_waker(&waker));
            tasks.wait(&cell);
        }
    }

    /// Registers a listener, which is called on the listener thread for each later change of the connection.
    pub fn listen(&self, listener: impl Fn(ConnectionState) + Send + Sync + 'static) {
        Shuttle::lock(&self.inner.listeners).push(Arc::new(listener));
    }

    /// Notifies the listeners of a change, unless the client is closed.
    pub(super) fn tell_listeners(&self, change: ConnectionState) {
        let listeners = Shuttle::lock(&self.inner.listeners).clone();
        if listeners.is_empty() {
            return;
        }
        let this = self.clone();
        let tell = move |_, _: &Tasks| {
            for listener in listeners {
                if this.inner.gate.enter() {
                    listener(change);
                    this.inner.gate.leave();
                }
            }
        };
        self.hand_over("state listener", |inner| &inner.teller, Box::new(tell));
    }
}
