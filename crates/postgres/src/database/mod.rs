//! A running server, and how it is brought into a state.

mod audit;
mod catalog;
mod clock;
mod index_order;
mod locks;
mod merge;
mod observe;
mod pool;
mod reads;
mod safeguards;
mod step;
mod tables;
mod transition;

use std::sync::Arc;

use overtake_stores::server::Overseer;

pub use self::audit::Recorded;
use self::audit::differs;
pub use self::catalog::{Catalog, Column, Table, lines};
use self::merge::Representatives;
use self::pool::Pool;
use self::reads::Reads;
use self::tables::Tables;
use crate::Result;
use crate::cluster::Cluster;
use crate::cluster::backend::{Backend, Input};
use crate::cluster::connection::Connection;
use crate::digest::{Bytes, Chain, Shared};
use crate::orders::{Action, Wait};
use crate::script::Script;
use crate::state::{Dump, Entry, Image, State};
use crate::variant::Variant;
use crate::wire::{self, Summary};

/// Whoever owns the application's database may do this there.
pub const GRANTS: &str = "grant all on schema public to public; grant all on database postgres to public";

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
    representatives: Representatives,
    reads: Reads,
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
    pub fn for_image(running: Option<Self>, image: &Image, overseer: Option<Arc<dyn Overseer>>) -> Result<Self> {
        let suits = |it: &Self| it.setup == *image.setup_so_far() && !(image.is_in_setup && it.tables.is_some());
        let mut database = match running.filter(suits) {
            Some(database) => database,
            None => Self::start(image.setup_so_far(), overseer.clone())?,
        };
        database.pool.cluster.limits.set(overseer);
        if !image.is_in_setup && database.tables.is_none() {
            database.close_sessions(0)?;
            database.pool.start_reusing()?;
            database.tables = Some(Tables::new(&database.pool.cluster, &mut database.admin)?);
        }
        Ok(database)
    }

    fn start(setup: &Chain<Entry>, overseer: Option<Arc<dyn Overseer>>) -> Result<Self> {
        // The error that has ended the last server has also ended its check.
        overseer.iter().try_for_each(|overseer| overseer.ensure_running())?;
        let cluster = Cluster::start()?;
        cluster.limits.set(overseer);
        let mut admin = Connection::admin(&cluster)?;
        admin.execute(GRANTS)?;
        let mut database = Self {
            setup: setup.clone(),
            tables: None,
            admin,
            live: None,
            backends: Vec::new(),
            representatives: Representatives::default(),
            reads: Reads::default(),
            pool: Pool::new(cluster),
        };
        let image = Image { log: setup.clone(), ..Image::default() }.into();
        database.replay(&State { image, sessions: Vec::new(), blockers: Vec::new() }, 0)?;
        database.forget_closed();
        Ok(database)
    }

    pub fn catalog(&self) -> Arc<Catalog> {
        self.tables.as_ref().expect("the setup is over").catalog.clone()
    }

    pub fn greeting(&mut self, startup: &Bytes) -> Result<Vec<u8>> {
        self.pool.greeting(&mut self.admin, startup)
    }

    /// Makes the next steps independent of the earlier ones, which may have been those of a mutant.
    #[cfg(test)]
    pub fn forget_steps(&mut self) {
        (self.representatives, self.reads, self.live) = Default::default();
        self.tables.iter_mut().for_each(Tables::touch_all);
    }

    fn forget_closed(&mut self) {
        self.backends.retain(|backend| backend.as_ref().is_some_and(|backend| backend.report.is_some()));
    }

    /// Closes the sessions from this index on.
    fn close_sessions(&mut self, first: usize) -> Result<()> {
        self.live = None;
        self.backends.drain(first..).flatten().try_for_each(|backend| self.pool.give_back(backend))
    }

    /// Brings the server into the state.
    fn restore(&mut self, state: &State) -> Result<()> {
        let (image, live) = (&state.image, self.live.take());
        let seated = state.sessions.iter().filter(|session| session.seat.is_some()).count();
        let common = |live: &State| live.sessions.iter().zip(&state.sessions).take_while(|(a, b)| a == b).count();
        // Without table locks, it makes no difference when a session without a seat is rebuilt.
        let kept = live.as_ref().filter(|it| it.image == *image && (image.first_table_lock.is_none() || *it == state));
        // The setup only goes forward.
        let kept = kept.map(common).filter(|common| *common >= seated).or(image.is_in_setup.then_some(seated));
        if let Some(kept) = kept {
            self.close_sessions(kept)?;
            return state.sessions[kept..].iter().try_for_each(|it| self.rebuild(&it.startup, &it.script));
        }
        let taken = match live.filter(|live| image.continues(&live.image) && !Variant::Unreduced.is_active()) {
            Some(live) => self.keep_seats(&live).map(|()| live.image.log.items().len())?,
            None => self.load(&image.base).map(|()| 0)?,
        };
        if !image.log.is_empty() {
            self.tables.iter_mut().for_each(Tables::touch);
        }
        self.replay(state, taken)?;
        // So far, the backends are in the order of all seats, and those of the other sessions follow.
        let others = self.backends.split_off(image.seats as usize);
        let mut seats = std::mem::take(&mut self.backends);
        self.backends.extend(state.sessions.iter().filter_map(|session| Some(seats[session.seat? as usize].take())));
        self.backends.extend(others);
        Ok(())
    }

    /// Closes every session, and replaces the data.
    fn load(&mut self, dump: &Shared<Dump>) -> Result<()> {
        self.close_sessions(0)?;
        self.tables.as_mut().expect("the setup is over").load(&mut self.admin, dump)
    }

    /// Leaves the backends as a replay of the live state's log does: one place for each seat, and no other session.
    fn keep_seats(&mut self, live: &State) -> Result<()> {
        let places = Vec::from_iter((0..live.image.seats).map(|_| None));
        for (session, backend) in live.sessions.iter().zip(std::mem::replace(&mut self.backends, places)) {
            match session.seat {
                Some(seat) => self.backends[seat as usize] = backend,
                None => backend.into_iter().try_for_each(|backend| self.pool.give_back(backend))?,
            }
        }
        Ok(())
    }

    /// Takes the steps of the log from this index on. Each session is rebuilt as late as possible, so that few backends
    /// are needed.
    fn replay(&mut self, State { image, sessions, .. }: &State, first: usize) -> Result<()> {
        let entries = image.log.items();
        let seats = entries[first..].iter().filter_map(|entry| Some((&entry.startup, entry.opens.as_ref()?)));
        let others = sessions.iter().filter(|session| session.seat.is_none()).map(|it| (&it.startup, &it.script));
        let mut missing = seats.chain(others);
        for (index, entry) in entries.iter().enumerate().skip(first) {
            let is_next = entry.seat as usize == self.backends.len();
            let count = if image.first_table_lock == Some(index) { usize::MAX } else { is_next.into() };
            missing.by_ref().take(count).try_for_each(|(startup, script)| self.rebuild(startup, script))?;
            let listeners = Vec::from_iter((0..self.backends.len()).filter(|_| image.has_listeners));
            let sent = self.apply(entry.seat as usize, entry.input.as_ref(), &listeners)?;
            audit::compare(entry, &sent.output)?;
        }
        missing.try_for_each(|(startup, script)| self.rebuild(startup, script))
    }

    fn rebuild(&mut self, startup: &Bytes, script: &Script) -> Result<()> {
        let mut backend = self.pool.take(&mut self.admin, startup)?;
        for input in script.requests() {
            run(&mut backend, &input)?;
            if backend.wait() != Some(Wait::Request) {
                return Err(differs(Some(&input), "a reply", "a wait"));
            }
        }
        self.backends.push(Some(backend));
        Ok(())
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

fn run(backend: &mut Backend, input: &Input) -> Result<Vec<u8>> {
    let output = backend.run(input)?;
    let has = |kind| wire::split(&output).any(|(own, _)| own == kind);
    // A portal was bound and has run to its end.
    let has_spent_portal = has(b'2') && has(b'C') && !has(b's') && Summary::of(&output).status == Some(b'T');
    if has_spent_portal && backend.wait() == Some(Wait::Request) {
        backend.close_portal(input)?;
    }
    Ok(output)
}
