//! Tests that need an installed PostgreSQL. Clients are lists of statements, and every order of them is explored.

mod anomalies;
mod environment;
mod random_programs;
mod reductions;
mod restores;
mod sessions;
mod within_requests;

use std::collections::{BTreeSet, HashSet};

use overtake_base::names::{Data, who};
use overtake_platform::panics::{self, Unwind};
use overtake_stores::server::{Served, Server};

use crate::cluster::startup;
use crate::server::Begun;
use crate::{Ask, Messages, Postgres, Request, describe, wire};

/// The replies of each client, and the rows.
type End = (Vec<Vec<String>>, Vec<(String, String)>);

fn request(sql: &str) -> Request {
    let (startup, messages) = (Data::from(startup::plain().to_vec()), Messages::new(wire::query(sql), |_| {}));
    Request { connection: 0, ask: Ask::Send { startup, messages, is_idle: false } }
}

/// The reply; `None` while the statement waits.
fn serve(server: &mut Postgres, client: usize, sql: &str, has_begun: bool) -> Option<Option<String>> {
    match server.serve(who(client, 0), &request(sql), has_begun.then_some(&Begun { is_at_lock: false })) {
        Served::Done(reply) => Some(Some(describe::reply(&reply.unwrap().messages.to_bytes(|_| {})))),
        Served::Going(_) => Some(None),
        Served::Waits => None,
    }
}

fn after_setup(sql: &str) -> Postgres {
    let mut server = Postgres::default();
    server.start_setup();
    let reply = serve(&mut server, 0, sql, false).flatten().unwrap();
    assert!(!reply.contains("error"), "{reply}");
    server.forget_clients();
    server
}

fn refusal(run: impl FnOnce()) -> String {
    let Err(Unwind::Refused(refusal)) = panics::catch(run) else { panic!("nothing was refused") };
    refusal.to_string()
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Run {
    server: Postgres,
    replies: Vec<Vec<String>>,
    is_waiting: Vec<bool>,
}

impl Run {
    fn new(server: &Postgres, clients: usize) -> Self {
        Self { server: server.clone(), replies: vec![Vec::new(); clients], is_waiting: vec![false; clients] }
    }

    /// The run after the client's next step, if it can take one. A client exits after its last statement.
    fn step(&self, programs: &[Vec<String>], client: usize) -> Option<Self> {
        let (mut next, sql) = (self.clone(), programs[client].get(self.replies[client].len())?);
        let reply = serve(&mut next.server, client, sql, self.is_waiting[client])?;
        next.is_waiting[client] = reply.is_none();
        next.replies[client].extend(reply);
        if next.replies[client].len() == programs[client].len() {
            next.server.ended(who(client, 0));
        }
        Some(next)
    }

    /// Time passes only when nothing else can happen.
    fn successors(&self, programs: &[Vec<String>]) -> Vec<Self> {
        let steps = Vec::from_iter((0..programs.len()).filter_map(|client| self.step(programs, client)));
        if steps.is_empty() { self.after_timers() } else { steps }
    }

    /// For each timer that is due first, the run in which that fires.
    fn after_timers(&self) -> Vec<Self> {
        let deadlines = self.server.deadlines();
        let first = deadlines.iter().filter(|it| deadlines.iter().all(|other| it.latest <= other.latest));
        Vec::from_iter(first.map(|deadline| {
            let mut next = self.clone();
            next.server.set_time(deadline.latest);
            next.server.expire(&deadline.what);
            next
        }))
    }

    fn end(&self) -> End {
        (self.replies.clone(), self.server.contents())
    }
}

/// The last state of each run. With a history, no two runs meet.
fn last_states(server: &Postgres, programs: &[Vec<String>]) -> Vec<Run> {
    let (mut seen, mut open, mut last) = (HashSet::new(), vec![Run::new(server, programs.len())], Vec::new());
    while let Some(run) = open.pop() {
        let successors = run.successors(programs);
        last.extend(successors.is_empty().then_some(run));
        open.extend(successors.into_iter().filter(|next| seen.insert(next.clone())));
    }
    last
}

fn ends(server: &Postgres, programs: &[Vec<String>]) -> BTreeSet<End> {
    last_states(server, programs).iter().map(Run::end).collect()
}

/// The statements of each client are separated by ` / `.
fn programs(clients: &[&str]) -> Vec<Vec<String>> {
    clients.iter().map(|client| client.split(" / ").map(str::to_owned).collect()).collect()
}
