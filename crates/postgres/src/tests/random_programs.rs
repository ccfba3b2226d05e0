//! Random programs have the same replies and rows with the reductions, without them, and on a stock server.
//!
//! `POSTGRES_PROGRAMS` sets how many there are.

use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use overtake_base::time::Rng;
use overtake_stores::server::Server;

use super::reductions::Graph;
use super::{Run, after_setup, ends, last_states};
use crate::cluster::Cluster;
use crate::cluster::connection::{self, Connection};
use crate::wire::{self, Summary};
use crate::{Postgres, describe};

pub const SCHEMA: &str = "
    create table cell (id int primary key, n int); insert into cell values (1, 0), (2, 0);
    create table event (id serial primary key, cell int references cell); create table note (n int);
    create or replace function upsert(key int) returns void language plpgsql as $$ begin
        insert into cell values (key, 7);
    exception when unique_violation then update cell set n = n + 7 where id = key; end $$;
    create or replace procedure relay(key int) language plpgsql as $$ begin
        update cell set n = n + 1 where id = key; commit; update cell set n = 3 * n where id = 3 - key; end $$";
const LEVELS: [&str; 3] = ["read committed", "repeatable read", "serializable"];
const ROWS: &str = "select id, n from cell union all select -id, cell from event order by 1";
/// How many runs of each program are repeated.
const RUNS: u64 = 12;
const DEADLOCK_TIMEOUT: Duration = Duration::from_millis(20);

fn statement(rng: &mut Rng) -> String {
    let (id, new) = (1 + rng.below(2), 1 + rng.below(3));
    match rng.below(23) {
        0..3 => format!("select n from cell where id = {id}"),
        3 => "select sum(n) from cell".into(),
        4 => format!("select n from cell where id = {id} for update"),
        5 => format!("select n from cell where id = {id} for share"),
        6..9 => format!("update cell set n = 2 * n + {new} where id = {id}"),
        9 => format!("update cell set n = {id} where id = {id}"),
        10 => "update cell set n = n + 10 where id = (select id from cell order by id limit 1 for update skip locked)"
            .into(),
        11 => format!("update cell set n = (select sum(n) + 1 from cell) where id = {id}"),
        12 => format!("insert into cell values ({new}, 5) on conflict (id) do update set n = cell.n + 5"),
        13 => format!("delete from cell where id = {new} and n = 0"),
        14 => format!("insert into event (cell) values ({id})"),
        15 => "select count(*) from event".into(),
        16 => format!("select pg_advisory_xact_lock({id})"),
        17 => format!("select pg_try_advisory_lock({id})"),
        18 => ["savepoint s", "rollback to s"][rng.below(2) as usize].into(),
        19 => format!("select upsert({new})"),
        20 => format!("call relay({id})"),
        21 => format!("select sum(n) from cell where pg_try_advisory_xact_lock({id})"),
        _ => format!("lock cell in {} mode", ["share", "access exclusive"][rng.below(2) as usize]),
    }
}

/// Mostly statements that leave a transaction open beside others, with writes that their replies do not show.
fn overlapping_statement(rng: &mut Rng) -> String {
    let id = 1 + rng.below(2);
    match rng.below(14) {
        0 => "insert into note select sum(n) from cell".into(),
        1 => "insert into note select last_value from event_id_seq".into(),
        2 => "insert into note select id from cell order by id for update skip locked".into(),
        3 => format!("update cell set n = (select count(*) from note) where id = {id}"),
        4 => format!("insert into cell values ({id}, 9), (3, 9) on conflict do nothing"),
        5 | 6 => format!("insert into event (cell) values ({id})"),
        7 => "select (select sum(n) from note), (select sum(id * cell) from event)".into(),
        8 => "select sum(n) from cell".into(),
        _ => statement(rng),
    }
}

fn program(rng: &mut Rng, level: &str, len: u64, statement: fn(&mut Rng) -> String) -> Vec<String> {
    let statements = Vec::from_iter((0..len).map(|_| statement(rng)));
    if rng.below(5) == 0 {
        return statements;
    }
    let end = if rng.below(4) == 0 { "rollback" } else { "commit" };
    [vec![format!("begin isolation level {level}")], statements, vec![end.into()]].concat()
}

fn case_count() -> u64 {
    std::env::var("POSTGRES_PROGRAMS").map_or(6, |count| count.parse().unwrap())
}

fn each_case(clients: usize, len: u64, mut check: impl FnMut(&Postgres, &[Vec<String>], &mut Rng)) {
    let server = after_setup(SCHEMA);
    for seed in 0..case_count() {
        let mut rng = Rng::new(1000 * clients as u64 + 100_000 * len + seed);
        let level = LEVELS[seed as usize % 3];
        let programs = Vec::from_iter((0..clients).map(|_| program(&mut rng, level, len, statement)));
        println!("seed {seed}: {programs:#?}");
        check(&server, &programs, &mut rng);
    }
}

/// Clients have different isolation levels, and most have the one with the most reductions.
#[test]
#[ignore = "needs PostgreSQL"]
fn every_step_of_two_or_three_clients_is_the_same_without_reductions() {
    let server = after_setup(SCHEMA);
    for seed in 0..case_count() {
        let mut rng = Rng::new(seed);
        let lengths: &[u64] = if seed % 3 == 2 { &[2, 1, 1] } else { &[3, 2] };
        let programs = Vec::from_iter(lengths.iter().map(|len| {
            let level = LEVELS[rng.below(6).saturating_sub(3) as usize];
            program(&mut rng, level, *len, overlapping_statement)
        }));
        let difference = Graph::unreduced(&server, &programs).difference(&server, &programs, None);
        assert_eq!(difference, None, "seed {seed}: {programs:#?}");
    }
}

/// An audit takes a run's steps on new backends, without restores and reductions.
#[test]
#[ignore = "needs PostgreSQL"]
fn every_run_of_two_clients_is_the_same_without_reductions() {
    each_case(2, 2, |server, programs, _| {
        let mut recording = server.clone();
        recording.record_history();
        let runs = last_states(&recording, programs);
        runs.iter().for_each(|run| run.server.audit().unwrap());
        assert_eq!(ends(server, programs), runs.iter().map(Run::end).collect());
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn random_runs_of_three_clients_are_the_same_without_reductions() {
    each_case(3, 3, |server, programs, rng| {
        for _ in 0..RUNS {
            let mut run = Run::new(server, programs.len());
            run.server.record_history();
            while let mut successors = run.successors(programs)
                && !successors.is_empty()
            {
                run = successors.swap_remove(rng.below(successors.len() as u64) as usize);
            }
            run.server.audit().unwrap();
        }
    });
}

/// A session on a server without the library.
struct Stock {
    /// `None` once it is closed.
    stream: Option<UnixStream>,
    process: u32,
    received: Vec<u8>,
    replies: Vec<String>,
    is_waiting: bool,
}

impl Stock {
    fn open(cluster: &Cluster) -> Self {
        let timeout = DEADLOCK_TIMEOUT.as_millis().to_string();
        let parameters = [("user", "postgres"), ("deadlock_timeout", &timeout), ("enable_seqscan", "off")];
        let startup = wire::written(|buffer| postgres_protocol::message::frontend::startup_message(parameters, buffer));
        let (stream, greeting) = connection::open(cluster, &startup).unwrap();
        stream.set_nonblocking(true).unwrap();
        let process = connection::process_of(&greeting).unwrap();
        Self { stream: Some(stream), process, received: Vec::new(), replies: Vec::new(), is_waiting: false }
    }

    /// Waits until it has its reply, or is blocked and has looked for a deadlock.
    fn settle(&mut self, admin: &mut Connection) {
        let blocked = format!("select from unnest(pg_blocking_pids({}))", self.process);
        let mut checks = 0;
        while self.is_waiting && checks < 3 {
            checks = if admin.rows(&blocked).unwrap().is_empty() { 0 } else { checks + 1 };
            std::thread::sleep(if checks > 0 { 2 * DEADLOCK_TIMEOUT } else { Duration::from_micros(200) });
            let _ = self.stream.as_mut().unwrap().read_to_end(&mut self.received);
            if Summary::of(&self.received).status.is_some() {
                self.replies.push(describe::reply(&std::mem::take(&mut self.received)));
                self.is_waiting = false;
            }
        }
    }

    fn close(&mut self, admin: &mut Connection) {
        self.stream = None;
        // The predicate locks of a serializable transaction outlive its session.
        let is_running = format!("select from pg_locks where pid = {} and mode <> 'SIReadLock'", self.process);
        while !admin.rows(&is_running).unwrap().is_empty() {}
    }
}

/// The stock server resumes a waiter at once, and the last member of a deadlock is its victim.
fn settled(mut run: Run, programs: &[Vec<String>], last: usize) -> Run {
    let waiters =
        |run: &Run| [last, 1 - last].into_iter().filter(|it| run.is_waiting[*it]).find_map(|it| run.step(programs, it));
    while let Some(next) = waiters(&run) {
        run = next;
    }
    let victim = run.after_timers().into_iter().find_map(|next| next.step(programs, last));
    victim.map_or(run, |next| settled(next, programs, last))
}

#[test]
#[ignore = "needs PostgreSQL"]
fn random_runs_of_two_clients_are_those_of_a_stock_server() {
    let cluster = Cluster::start_stock().unwrap();
    let mut admin = Connection::admin(&cluster).unwrap();
    each_case(2, 3, |server, programs, rng| {
        for _ in 0..RUNS {
            admin.execute(&format!("drop table if exists cell, event, note; {SCHEMA}")).unwrap();
            let (mut run, mut sessions) = (Run::new(server, 2), [0, 1].map(|_| Stock::open(&cluster)));
            while let ready =
                Vec::from_iter((0..2).filter(|it| !run.is_waiting[*it] && run.replies[*it].len() < programs[*it].len()))
                && !ready.is_empty()
            {
                let client = ready[rng.below(ready.len() as u64) as usize];
                let request = wire::query(&programs[client][run.replies[client].len()]);
                sessions[client].stream.as_mut().unwrap().write_all(&request).unwrap();
                sessions[client].is_waiting = true;
                run = settled(run.step(programs, client).unwrap(), programs, client);
                for at in [client, 1 - client, client] {
                    sessions[at].settle(&mut admin);
                    if sessions[at].replies.len() == programs[at].len() {
                        sessions[at].close(&mut admin);
                    }
                }
                assert_eq!(run.replies, sessions.each_ref().map(|session| session.replies.clone()));
            }
            let mut last = run.server.clone();
            let rows = super::serve(&mut last, 2, ROWS, false).unwrap().unwrap();
            assert_eq!(rows, describe::reply(&admin.ask(&wire::query(ROWS)).unwrap()));
        }
    });
}
