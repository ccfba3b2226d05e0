//! The engine's view of PostgreSQL.

use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use overtake_base::fault::Fault;
use overtake_base::names::{Data, Id, OwnerId, VisitIds};
use overtake_base::record::{Record, Sequence};
use overtake_platform::Refusal;
use overtake_stores::server::{
    Deadline, Endpoint, Kind, Overseer, Profile, RecordNames, Served, Server, Wording, Writes,
};

use super::calls::Begun;
use super::{Connection, Postgres};
use crate::cluster::backend::Input;
use crate::digest::{Chain, Shared};
use crate::messages::{Ask, Messages, Reply, Request};
use crate::orders::Action;
use crate::state::Image;
use crate::{Result, describe};

/// PostgreSQL's name, addresses and profile.
pub static KIND: Kind = Kind {
    name: "postgres",
    title: "PostgreSQL",
    noun: "PostgreSQL",
    builder: "`.postgres()`",
    faults: &[],
    profile: Profile { step_cost: 4, is_real: true, ..Profile::SIMULATED },
    endpoint: Some(Endpoint {
        advertised: 837..=837,
        default_port: 5432,
        members: 1,
        url: |address| format!("postgresql://postgres:postgres@{address}/postgres"),
        variable: "DATABASE_URL",
        first_variable: None,
        settings: &[
            ("PGHOST", "127.0.0.1"),
            ("PGPORT", "5432"),
            ("PGUSER", "postgres"),
            ("PGPASSWORD", "postgres"),
            ("PGDATABASE", "postgres"),
            ("PGSSLMODE", "disable"),
        ],
        instances: None,
        wording: Wording::PLAIN,
    }),
    create: Some(|| Box::new(Postgres::default())),
};

/// What happens to the connection at this index without a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// It is closed, and its request goes on.
    GoesOn(usize),
    /// It is lost between two requests, which frees its locks. Its client notices that with the next one.
    Breaks(usize),
}

impl VisitIds for Postgres {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for connection in &mut self.connections {
            visit(Id::Owner(&mut connection.id.0));
            connection.blockers.iter_mut().for_each(|(owner, _)| visit(Id::Owner(owner)));
        }
        self.aliases.names(visit);
    }
}

fn raising<T>(result: Result<T>) -> T {
    result.unwrap_or_else(|refusal| refusal.raise())
}

fn bytes(messages: &Messages) -> Vec<u8> {
    messages.to_bytes(|_| {})
}

impl Postgres {
    /// Ends the check if a step has failed that is no part of a call.
    fn or_fail<T>(&self, result: Result<T>) -> Option<T> {
        let fail = |refusal: Refusal| match &self.aside.oracle.overseer {
            Some(overseer) => overseer.fail(&refusal),
            None => refusal.raise(),
        };
        result.map_err(fail).ok()
    }

    fn close_all(&mut self, client: OwnerId, keeps_idle: bool) {
        for at in 0..self.connections.len() {
            if self.connections[at].id.0 == client && !(keeps_idle && self.connections[at].is_idle()) {
                let closed = self.close(at);
                self.or_fail(closed);
            }
        }
        self.tidy();
    }

    fn describe_connection(&self, at: usize) -> String {
        let (owner, number) = self.connections[at].id;
        format!("connection {} of client {}", number + 1, overtake_base::names::slot_of(owner) + 1)
    }
}

impl Server for Postgres {
    type Request = Request;
    type Reply = Reply;
    type Progress = Begun;
    type Event = Event;
    /// The timer of the connection at this index.
    type Expiring = usize;

    const KIND: &'static Kind = &KIND;

    fn start_setup(&mut self) {
        self.image = Image { is_in_setup: true, ..Image::default() }.into();
    }

    fn normalise(&mut self) {
        self.connections.sort_by_key(|connection| connection.id);
    }

    fn describe_request(Request { connection, ask }: &Request) -> String {
        let what = match ask {
            Ask::Open(_) => "connect".into(),
            Ask::Send { messages, .. } => describe::request(&bytes(messages)),
            Ask::Push => "wait for a notification".into(),
            Ask::Cancel => "cancel the statement".into(),
            Ask::Close => "close the connection".into(),
        };
        describe::on_connection(what, (*connection).into())
    }

    fn whole_sql(Request { connection, ask }: &Request) -> Option<String> {
        let Ask::Send { messages, .. } = ask else { return None };
        Some(describe::on_connection(describe::whole_request(&bytes(messages)), (*connection).into()))
    }

    fn describe_reply(reply: &Reply) -> String {
        describe::reply(&bytes(&reply.messages))
    }

    /// A transaction ends with its connection, so only a statement outside one can arrive late.
    fn outlives_its_caller(request: &Request) -> bool {
        matches!(request.ask, Ask::Send { is_idle: true, .. }) && Self::may_write(request)
    }

    fn may_write(request: &Request) -> bool {
        matches!(&request.ask, Ask::Send { messages, .. } if !describe::has_no_query(&bytes(messages)))
    }

    fn may_block(request: &Request) -> bool {
        request.ask == Ask::Push
    }

    fn data_requests(request: &Request) -> usize {
        matches!(request.ask, Ask::Send { .. }).into()
    }

    fn only_opens(request: &Request) -> bool {
        matches!(request.ask, Ask::Open(_))
    }

    fn only_closes(request: &Request) -> bool {
        request.ask == Ask::Close
    }

    fn serve(&mut self, caller: OwnerId, request: &Request, progress: Option<&Begun>) -> Served<Reply, Begun> {
        self.aside.written.clear();
        let (served, _) = raising(self.take_call((caller, request.connection), &request.ask, progress.is_some()));
        self.aside.is_late = false;
        self.tidy();
        served
    }

    fn is_local(&self, caller: OwnerId, request: &Request) -> bool {
        let is_candidate = matches!(request.ask, Ask::Open(_) | Ask::Send { .. });
        let step = || self.clone().take_call((caller, request.connection), &request.ask, false);
        is_candidate && self.or_fail(step()).is_some_and(|(_, is_local)| is_local)
    }

    fn blockers(&self) -> Vec<[OwnerId; 2]> {
        self.connections.iter().flat_map(|it| it.blockers.iter().map(|blocker| [it.id.0, blocker.0])).collect()
    }

    fn yields(_: &Begun) -> bool {
        true
    }

    fn is_at_lock(progress: &Begun) -> bool {
        progress.is_at_lock
    }

    fn expect_late_calls(&mut self, _: OwnerId, request: &Request, late: &[&Request]) {
        self.aside.is_late = late.iter().any(|late| late.connection == request.connection);
    }

    fn select_way(&mut self, way: u8) {
        self.aside.way = way;
    }

    fn finish_way(&mut self, _: u8, before: &Self, _: &Request, _: Option<&mut Reply>) -> u8 {
        self.aside.way = 0;
        (self.aliases.descends != before.aliases.descends).into()
    }

    fn died(&mut self, client: OwnerId) {
        self.close_all(client, true);
    }

    fn ended(&mut self, client: OwnerId) {
        self.close_all(client, false);
    }

    fn is_unobserved(&self, client: OwnerId) -> bool {
        self.connections.iter().all(|it| it.id.0 != client || it.session.is_inert())
    }

    fn forget_clients(&mut self) {
        self.image = self.image.without_sessions().into();
        self.connections.clear();
        self.aliases.descends = None;
        (self.has_deadlocked, self.history) = (false, None);
    }

    fn events(&self) -> Vec<Event> {
        let event = |(at, it): (usize, &Connection)| match it.is_closed {
            true => it.next_action().map(|_| Event::GoesOn(at)),
            false => (it.session.waiting.is_none() && !it.session.is_inert()).then_some(Event::Breaks(at)),
        };
        self.connections.iter().enumerate().filter_map(event).collect()
    }

    fn fault(event: &Event) -> Option<Fault> {
        matches!(event, Event::Breaks(_)).then_some(Fault::Timeout)
    }

    fn victim(&self, event: &Event) -> Option<OwnerId> {
        let Event::Breaks(at) = event else { return None };
        Some(self.connections[*at].id.0)
    }

    fn take(&mut self, event: &Event) {
        let taken = match *event {
            Event::GoesOn(at) => {
                let action = self.connections[at].next_action().expect("the event is enabled");
                self.take_input(at, Input::new(action, self.now)).map(drop)
            }
            Event::Breaks(at) => self.step(at, None).map(drop),
        };
        self.or_fail(taken);
        self.tidy();
    }

    fn describe_event(&self, event: &Event) -> String {
        let (Event::GoesOn(at) | Event::Breaks(at)) = *event;
        let connection = self.describe_connection(at);
        let Some(waiting) = &self.connections[at].session.waiting else {
            return format!("{connection} is lost, and PostgreSQL ends its session");
        };
        let mut sql = Data::from(waiting.request.request.to_vec());
        self.aliases.resolve(&mut sql);
        format!("PostgreSQL goes on with {}, although {connection} is closed", describe::request(&sql))
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
    }

    fn stop_clock(&mut self, start: i64) {
        self.now = start;
    }

    fn deadlines(&self) -> Vec<Deadline<usize>> {
        let running = self.connections.iter().enumerate().filter(|(_, connection)| connection.interrupt.is_none());
        running.filter_map(|(at, connection)| Some(Deadline::at(connection.timer()?.0, at))).collect()
    }

    fn expire(&mut self, at: &usize) {
        match self.connections[*at].session.waiting {
            // The next step of its call may commit, which must count as that client's write.
            Some(_) => self.connections[*at].interrupt = self.connections[*at].timer().map(|(_, action)| action),
            None => {
                let fired = self.step(*at, Some(Input::new(Action::FireTimers, self.now)));
                self.or_fail(fired);
            }
        }
    }

    fn describe_expiring(&self, at: &usize) -> String {
        let is_check = matches!(self.connections[*at].timer(), Some((_, Action::CheckDeadlock)));
        format!("the {} of {}", if is_check { "`deadlock_timeout`" } else { "timer" }, self.describe_connection(*at))
    }

    fn numbers(&self, _: i64) -> Vec<i64> {
        self.instants()
    }

    fn records(&self, names: RecordNames<'_>, _: i64) -> Vec<Record> {
        raising(self.to_records(names.ignored))
    }

    fn contents(&self) -> Vec<(String, String)> {
        raising(self.to_contents())
    }

    fn differences(&self, other: &Self) -> Option<[Self; 2]> {
        raising(self.excerpts(other))
    }

    fn summarised_bytes(&self) -> usize {
        self.image.setup_bytes + self.image.data.tables.iter().map(|(_, rows)| rows.len()).sum::<usize>()
    }

    /// Taking a lock is a change too, so the order of such steps is explored.
    fn hash_data(&self, mut hasher: &mut dyn Hasher) {
        (&self.image.data.tables, self.image.is_in_setup.then_some(&self.image.log)).hash(&mut hasher);
        for connection in self.connections.iter().filter(|it| it.session.holds || !it.outbox.is_empty()) {
            (connection.id, connection.session.claims, &connection.session.waiting, connection.outbox.len())
                .hash(&mut hasher);
        }
    }

    fn track_writes(&mut self) {
        self.aside.written.clear();
        self.aside.has_skipped = false;
    }

    fn has_skipped_locked_data(&self) -> bool {
        self.aside.has_skipped
    }

    fn writes(&mut self, _: &Self, _: &Request, _: Option<&Reply>, _: RecordNames<'_>) -> Writes {
        Writes { accepted: raising(self.written_tables()), ..Writes::default() }
    }

    fn oversee(&mut self, overseer: &Arc<dyn Overseer>) {
        self.aside.oracle.overseer = Some(overseer.clone());
    }

    fn advance_sequences(&mut self) -> Vec<Sequence> {
        let (catalog, image) = (raising(self.aside.oracle.catalog(&self.image)), self.image.without_sessions());
        let (data, sequences) = catalog.with_advanced_sequences(&image.data);
        let data = Shared::from(data);
        self.image = Image { base: data.clone(), data, ..image }.into();
        sequences
    }

    fn reseed(&mut self) -> bool {
        // No run has so many steps, so the two servers share no seed.
        const DISTANCE: u32 = 1 << 24;
        self.image = Image { draws: self.image.draws + DISTANCE, ..Image::clone(&self.image) }.into();
        true
    }

    fn record_history(&mut self) {
        self.history = Some((self.image.clone(), Chain::default()));
    }

    fn audit(&self) -> std::result::Result<(), Refusal> {
        let Some((start, steps)) = &self.history else { return Ok(()) };
        self.aside.oracle.audit(start, &steps.items(), &self.image)
    }

    fn assumptions(&self) -> Vec<String> {
        let version = raising(self.aside.oracle.catalog(&self.image)).version.clone();
        let mut assumptions = vec![
            format!(
                "PostgreSQL {version} runs each statement atomically until it waits, takes an advisory lock, commits \
                 or rolls back, and uses an index where it can"
            ),
            "no client depends on the order of rows without `ORDER BY`, or on which id a sequence gives".into(),
        ];
        if self.aside.oracle.has_assumed_fairness.load(Relaxed) {
            assumptions.push("from a run's second deadlock on, the survivor resumes before the victim retries".into());
        }
        assumptions
    }
}
