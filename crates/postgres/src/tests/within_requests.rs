//! A request has the outcomes that a stock server reaches when it is stopped wherever a real one can be slow.
//!
//! A program marks those places with comments that call `pause()`. Only the stock server runs those calls, and each
//! waits there for an advisory lock of the test.

use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::os::unix::net::UnixStream;

use overtake_stores::server::Server;

use super::{after_setup, last_states, serve};
use crate::cluster::connection::{self, Connection};
use crate::cluster::{Cluster, startup};
use crate::describe;
use crate::wire::{self, Summary};

const SCHEMA: &str = "
    create table cell (id int, n int); create unique index on cell (id); insert into cell values (1, 0);
    create sequence pauses;
    create function pause() returns bool language sql as
        'select pg_advisory_lock_shared(pg_backend_pid(), nextval(''pauses'')::int) is not null';
    create function is_free() returns bool language sql stable as 'select not exists (select from cell where n = 7)'";
const ROWS: &str = "select id, n from cell order by id, n";
const MAX_PAUSES: u32 = 16;

fn with_pauses(sql: &str) -> String {
    sql.replace("/*", "").replace("*/", "")
}

struct Session {
    stream: UnixStream,
    process: u32,
    /// `None` once it is sent.
    request: Option<String>,
    received: Vec<u8>,
}

/// How the test can let a session go on.
enum Turn {
    Send,
    Unlock(String),
}

impl Session {
    fn open(cluster: &Cluster, admin: &mut Connection, sql: &str) -> Self {
        let startup = startup::redirect(admin, &startup::plain(), false).unwrap();
        let (stream, greeting) = connection::open(cluster, &startup).unwrap();
        stream.set_nonblocking(true).unwrap();
        let process = connection::process_of(&greeting).unwrap();
        admin.execute(&format!("select pg_advisory_lock({process}, generate_series(1, {MAX_PAUSES}))")).unwrap();
        Self { stream, process, request: Some(with_pauses(sql)), received: Vec::new() }
    }

    fn is_done(&mut self) -> bool {
        let _ = self.stream.read_to_end(&mut self.received);
        Summary::of(&self.received).status.is_some()
    }

    /// Waits until it is blocked. Returns `None` if it is done, or the other session is in its way.
    fn settle(&mut self, admin: &mut Connection) -> Option<Turn> {
        if self.request.is_some() {
            return Some(Turn::Send);
        }
        let waits = format!("select locktype, objid from pg_locks where pid = {} and not granted", self.process);
        while !self.is_done() {
            if let [wait] = &admin.rows(&waits).unwrap()[..] {
                return (wait[0] == "advisory").then(|| Turn::Unlock(wait[1].clone()));
            }
        }
        None
    }

    fn take(&mut self, admin: &mut Connection, turn: &Turn) {
        match turn {
            Turn::Send => self.stream.write_all(&wire::query(&self.request.take().unwrap())).unwrap(),
            Turn::Unlock(key) => admin.execute(&format!("select pg_advisory_unlock({}, {key})", self.process)).unwrap(),
        }
        self.settle(admin);
    }
}

/// The rows after each order of the pauses.
fn on_stock_server(setup: &str, clients: [&str; 2]) -> BTreeSet<String> {
    let cluster = Cluster::start_stock().unwrap();
    let mut admin = Connection::admin(&cluster).unwrap();
    admin.execute(&with_pauses(&format!("{SCHEMA}; {setup}"))).unwrap();
    let (mut outcomes, mut open) = (BTreeSet::new(), vec![Vec::new()]);
    while let Some(mut schedule) = open.pop() {
        admin.execute("delete from cell; insert into cell values (1, 0); select setval('pauses', 1, false)").unwrap();
        let mut sessions = clients.map(|sql| Session::open(&cluster, &mut admin, sql));
        for step in 0.. {
            let turns = [0, 1].map(|at| sessions[at].settle(&mut admin));
            let ready = Vec::from_iter((0..2).filter(|at| turns[*at].is_some()));
            let Some((first, others)) = ready.split_first() else { break };
            if step == schedule.len() {
                open.extend(others.iter().map(|other| [&schedule[..], &[*other]].concat()));
                schedule.push(*first);
            }
            sessions[schedule[step]].take(&mut admin, turns[schedule[step]].as_ref().unwrap());
        }
        assert!(sessions.iter_mut().all(Session::is_done), "{schedule:?}");
        outcomes.insert(describe::reply(&admin.ask(&wire::query(ROWS)).unwrap()));
        admin.execute("select pg_advisory_unlock_all()").unwrap();
    }
    outcomes
}

/// `race` is an outcome that needs a pause.
#[track_caller]
fn compare(setup: &str, clients: [&str; 2], race: &str) {
    let mut server = after_setup(&format!("{SCHEMA}; {setup}"));
    server.record_history();
    let mut outcomes = BTreeSet::new();
    for mut run in last_states(&server, &clients.map(|sql| vec![sql.to_owned()])) {
        run.server.audit().unwrap();
        outcomes.insert(serve(&mut run.server, 2, ROWS, false).unwrap().unwrap());
    }
    assert!(outcomes.contains(race), "{outcomes:?}");
    assert_eq!(outcomes, on_stock_server(setup, clients));
}

fn procedure(body: &str) -> String {
    format!("create procedure work() language plpgsql as $$ declare old int; begin {body} end $$")
}

const ADD_TEN: &str = "update cell set n = n + 10";

#[test]
#[ignore = "needs PostgreSQL"]
fn a_procedure_goes_on_after_its_commit_or_rollback() {
    for end in ["commit", "rollback"] {
        let body = format!(
            "select n into old from cell for update; {end}; /* perform pause(); */ update cell set n = old + 1;"
        );
        compare(&procedure(&body), ["call work()", ADD_TEN], "(1, 1)");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_batch_goes_on_after_its_commit() {
    let client = "begin; update cell set n = 1; commit; /* select pause(); */ update cell set n = 2 * n";
    compare("", [client, ADD_TEN], "(1, 22)");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_batch_goes_on_after_a_rollback_to_a_savepoint() {
    // A sequence keeps its value in a rollback.
    let client = "begin; savepoint s; select setval('kept', (select n from cell for update)); \
                  rollback to s; /* select pause(); */ \
                  update cell set n = (select last_value from kept) + 1; commit";
    compare("create sequence kept minvalue 0", [client, ADD_TEN], "(1, 1)");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_handler_starts_later_than_its_error() {
    let body = "insert into cell values (1, 5); /* perform pause(); */ \
                exception when unique_violation then /* perform pause(); */ \
                insert into cell select 2, count(*) from cell;";
    compare(&procedure(body), ["call work()", "delete from cell where id = 1"], "(2, 0)");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn an_advisory_lock_is_younger_than_the_snapshot_of_its_statement() {
    let lock = "case when true /* and pause() */ then pg_try_advisory_xact_lock(1) end";
    for condition in [format!("not exists (select from cell where n = 7) and {lock}"), format!("{lock} and is_free()")]
    {
        let client = format!("insert into cell select null, 7 where {condition}");
        compare("", [&client, &client], "(1, 0), (NULL, 7), (NULL, 7)");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn an_advisory_lock_is_younger_than_the_snapshot_of_its_transaction() {
    let client = "begin isolation level repeatable read; /* select pause(); */ \
                  select set_config('app.won', pg_try_advisory_xact_lock(1)::text, true); \
                  insert into cell select null, 7 where current_setting('app.won')::bool and is_free(); commit";
    compare("", [client, client], "(1, 0), (NULL, 7), (NULL, 7)");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_statement_starts_later_than_a_lock_that_was_refused() {
    let body = "if not pg_try_advisory_xact_lock(1) then /* perform pause(); */ \
                insert into cell select 2, n from cell; end if;";
    let holder = format!("select pg_advisory_xact_lock(1); {ADD_TEN} where id = 1 /* ; select pause() */");
    compare(&procedure(body), ["call work()", &holder], "(1, 10), (2, 10)");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_lock_or_a_commit_that_nothing_depends_on_adds_no_step() {
    let mut server = after_setup(SCHEMA);
    for sql in ["select pg_advisory_lock(1)", "commit; select 1", "begin", ADD_TEN, "commit; begin"] {
        assert!(serve(&mut server, 0, sql, false).unwrap().is_some(), "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_session_can_end_right_after_a_commit_in_its_request() {
    let mut server = after_setup(SCHEMA);
    server.record_history();
    for sql in ["create temp table own ()", "begin", ADD_TEN] {
        let mut has_begun = false;
        while serve(&mut server, 0, sql, has_begun).unwrap().is_none() {
            has_begun = true;
        }
    }
    assert_eq!(serve(&mut server, 0, "commit; select 1", false), Some(None));
    server.audit().unwrap();
    assert_eq!(serve(&mut server, 1, ROWS, false).unwrap().unwrap(), "(1, 10)");
}
