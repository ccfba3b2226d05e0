//! A running server, and how it is brought into a state.

mod catalog;
mod census;
mod pool;
mod step;
mod straight;
mod tables;

use std::sync::Arc;

pub use self::catalog::{Catalog, Column, Table, lines};
use self::pool::Pool;
pub use self::straight::Recorded;
use self::straight::differs;
use self::tables::Tables;
use crate::Result;
use crate::cluster::Cluster;
use crate::cluster::backend::{Backend, Input};
use crate::cluster::connection::Connection;
use crate::digest::{Bytes, Chain};
use crate::orders::{Action, Wait};
use crate::script::Script;
use crate::state::{Entry, Image, State};
use crate::wire::{self, Summary};

pub struct Database {
    /// The steps of the setup that it has taken.
    setup: Chain<Entry>,
    /// Set once the setup is over.
    tables: Option<Tables>,
    admin: Connection,
    /// The state that it is in, if that is as a restore would leave it.
    live: Option<State>,
    /// By the index of their sessions; `None` for one that is closed.
    backends: Vec<Option<Backend>>,
    pool: Pool,
}

/// What a step has made the server send.
struct Sent {
    output: Vec<u8>,
    /// The notifications of other sessions.
    pushes: Vec<(usize, Bytes)>,
}

impl Database {
    /// A server that has run the image's setup, or as much of it as the image has: the given one if that is possible.
    pub fn for_image(running: Option<Self>, image: &Image) -> Result<Self> {
        let suits = |it: &Self| it.setup == *image.setup_so_far() && !(image.is_in_setup && it.tables.is_some());
        let mut database = match running.filter(suits) {
            Some(database) => database,
            None => Self::start(image.setup_so_far())?,
        };
        if !image.is_in_setup && database.tables.is_none() {
            database.close_sessions(0)?;
            database.pool.start_reusing()?;
            database.tables = Some(Tables::new(&database.pool.cluster, &mut database.admin)?);
        }
        Ok(database)
    }

    fn start(setup: &Chain<Entry>) -> Result<Self> {
        let cluster = Cluster::start()?;
        let mut admin = Connection::admin(&cluster)?;
        // Whoever owns the application's database may do this there.
        admin.execute("grant all on schema public to public; grant all on database postgres to public")?;
        let pool = Pool::new(cluster);
        let mut database = Self { setup: setup.clone(), tables: None, admin, live: None, backends: Vec::new(), pool };
        for entry in setup.items() {
            database.open_seat(entry)?;
            database.replay(entry, &[])?;
        }
        Ok(database)
    }

    pub fn catalog(&self) -> Arc<Catalog> {
        self.tables.as_ref().expect("the setup is over").catalog.clone()
    }

    pub fn greeting(&mut self, startup: &Bytes) -> Result<Vec<u8>> {
        self.pool.greeting(startup)
    }

    /// Gives the entry's session a backend, unless it has one.
    fn open_seat(&mut self, entry: &Entry) -> Result<()> {
        if self.backends.len() == entry.seat as usize {
            self.backends.push(Some(self.pool.take(&entry.startup)?));
        }
        Ok(())
    }

    /// Closes the sessions from this index on.
    fn close_sessions(&mut self, first: usize) -> Result<()> {
        self.live = None;
        self.backends.drain(first..).flatten().try_for_each(|backend| self.pool.give_back(backend))
    }

    /// Brings the server into the state.
    fn restore(&mut self, state: &State) -> Result<()> {
        let (image, live) = (&state.image, self.live.take());
        if image.is_in_setup {
            // The setup only goes forward, and a session that has not taken a step yet is new.
            let new = state.sessions.iter().skip(self.backends.len());
            return new.into_iter().try_for_each(|session| self.rebuild(&session.startup, &session.base));
        }
        let common = |live: &State| live.sessions.iter().zip(&state.sessions).take_while(|(a, b)| a == b).count();
        // Without table locks, it makes no difference when a session outside the log is rebuilt.
        let kept = live.filter(|live| live.image == *image && (!image.has_table_locks || live == state));
        let kept = kept.as_ref().map(common).filter(|common| *common >= image.seats);
        self.close_sessions(kept.unwrap_or(0))?;
        if kept.is_none() {
            self.tables.as_mut().expect("the setup is over").load(&mut self.admin, &image.base)?;
        }
        for session in &state.sessions[kept.unwrap_or(0)..] {
            self.rebuild(&session.startup, &session.base)?;
        }
        if kept.is_none() && !image.log.is_empty() {
            self.tables.as_mut().expect("the setup is over").touch();
            image.log.items().into_iter().try_for_each(|entry| self.replay(entry, &listeners(state)))?;
        }
        Ok(())
    }

    fn rebuild(&mut self, startup: &Bytes, script: &Script) -> Result<()> {
        let mut backend = self.pool.take(startup)?;
        for input in script.requests() {
            run(&mut backend, &input)?;
            if backend.wait() != Some(Wait::Request) {
                return Err(differs(Some(&input), "a reply", "a wait"));
            }
        }
        self.backends.push(Some(backend));
        Ok(())
    }

    fn replay(&mut self, entry: &Entry, listeners: &[usize]) -> Result<()> {
        let sent = self.apply(entry.seat as usize, entry.input.as_ref(), listeners)?;
        straight::compare(entry, &sent.output)
    }

    /// Takes a step, and lets the listeners that are idle read their notifications.
    fn apply(&mut self, at: usize, input: Option<&Input>, listeners: &[usize]) -> Result<Sent> {
        let mut sent = Sent { output: Vec::new(), pushes: Vec::new() };
        let (Some(input), Some(backend)) = (input, &mut self.backends[at]) else {
            self.backends[at].take().into_iter().try_for_each(|backend| self.pool.give_back(backend))?;
            return Ok(sent);
        };
        sent.output = run(backend, input)?;
        for &other in listeners.iter().filter(|other| **other != at) {
            if let Some(listener) = self.backends[other].as_mut().filter(|it| it.wait() == Some(Wait::Request)) {
                let push = listener.run(&Input::new(Action::Resume, input.now))?;
                sent.pushes.extend((!push.is_empty()).then(|| (other, push.into())));
            }
        }
        Ok(sent)
    }
}

fn listeners(state: &State) -> Vec<usize> {
    (0..state.sessions.len()).filter(|at| state.sessions[*at].script.listens).collect()
}

fn run(backend: &mut Backend, input: &Input) -> Result<Vec<u8>> {
    let output = backend.run(input)?;
    let has = |kind| wire::split(&output).any(|(own, _)| own == kind);
    // A portal was bound and has run to its end.
    let has_spent_portal = has(b'2') && has(b'C') && !has(b's') && Summary::of(&output).status == Some(b'T');
    if has_spent_portal && backend.wait() == Some(Wait::Request) {
        backend.close_portal(input.now)?;
    }
    Ok(output)
}
