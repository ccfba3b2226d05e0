//! Locks, timers and session state across restores.

use std::collections::BTreeSet;

use overtake_base::names::who;
use overtake_stores::server::{Served, Server};

use super::{Run, after_setup, ends, last_states, programs, refusal, serve};
use crate::{Ask, Postgres, Request};

const SCHEMA: &str = "
    create extension \"uuid-ossp\";
    create table cell (id int primary key, n int); insert into cell values (1, 0), (2, 0);
    create table event (id serial primary key, token uuid default gen_random_uuid(),
        other uuid default uuid_generate_v4(), chance float8 default random(), at timestamptz default now());
    create function bump() returns void language plpgsql as $$ declare old int; begin
        select n into old from cell where id = 1; update cell set n = old + 1 where id = 1; end $$;
    create function configure() returns void language plpgsql as $$ begin
        perform set_config('work_mem', '77MB', false); end $$";

const BUMP: [&str; 2] = ["update cell set n = n + 1 where id = 1", "update cell set n = n + 1 where id = 2"];

/// For each outcome, the replies to the statement at this index of each client. Every run passes its audit.
fn replies(clients: &[&str], index: usize) -> BTreeSet<String> {
    let mut server = after_setup(SCHEMA);
    server.record_history();
    let runs = last_states(&server, &programs(clients));
    runs.iter().for_each(|run| run.server.audit().unwrap());
    let told = |run: &Run| Vec::from_iter(run.replies.iter().map(|it| it.get(index).map_or("-", |it| it))).join(" | ");
    runs.iter().map(told).collect()
}

fn set(texts: &[&str]) -> BTreeSet<String> {
    texts.iter().map(|text| text.to_string()).collect()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn either_member_of_a_deadlock_is_its_victim() {
    let clients = [[0, 1], [1, 0]].map(|[a, b]| format!("begin; {} / {}", BUMP[a], BUMP[b]));
    let victim = "error 40P01, deadlock detected";
    let expected = ["UPDATE 1 | UPDATE 1", &format!("{victim} | UPDATE 1"), &format!("UPDATE 1 | {victim}")];
    assert_eq!(replies(&[&clients[0], &clients[1]], 1), set(&expected));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn waiters_that_are_freed_together_resume_in_any_order() {
    let (mut server, take) = (after_setup(SCHEMA), "begin; update cell set n = n + 1 where id = 1 returning n");
    serve(&mut server, 0, "begin; lock cell", false).unwrap().unwrap();
    assert_eq!([1, 2].map(|client| serve(&mut server, client, take, false)), [Some(None), Some(None)]);
    assert_eq!(server.blockers(), [[who(1, 0), who(0, 0)], [who(2, 0), who(0, 0)]]);
    assert_eq!(serve(&mut server.clone(), 1, take, true), None);
    server.died(who(0, 0));
    for first in [1, 2] {
        assert_eq!(serve(&mut server.clone(), first, take, true).unwrap().unwrap(), "OK; UPDATE 1, (1)");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_read_in_an_open_transaction_still_blocks_a_table_lock() {
    let found = replies(&["begin / select n from cell where id = 1 / commit", "begin / lock cell nowait"], 1);
    assert_eq!(found, set(&["(0) | OK", "(0) | error 55P03, could not obtain lock on relation \"cell\""]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_statements_of_a_function_interleave() {
    let ends = ends(&after_setup(SCHEMA), &programs(&["select bump()"; 2]));
    assert_eq!(BTreeSet::from_iter(ends.into_iter().map(|(_, rows)| rows[0].1.clone())), set(&["{n: 1}", "{n: 2}"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_timeout_fires_only_if_the_holder_sleeps_for_longer() {
    let waiter = format!("set lock_timeout = '1s' / {}", BUMP[0]);
    let outcomes = |seconds| replies(&[&waiter, &format!("begin; {} / select pg_sleep({seconds})", BUMP[0])], 1).len();
    assert_eq!([outcomes("0.999"), outcomes("1.001")], [1, 2]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn settings_and_temporary_tables_survive_a_restore() {
    let client = format!("set work_mem = '9MB' / {} / show work_mem", BUMP[0]);
    let other = "create temp table own as select 7 / update cell set n = 1 / select * from own";
    assert_eq!(replies(&[&client, other], 2), set(&["('9MB') | (7)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn random_values_repeat_and_differ_between_steps() {
    let client = "insert into event default values / select count(distinct token) = count(distinct chance), \
                  count(distinct token) = count(*) from event";
    assert_eq!(replies(&[client; 2], 1), set(&["(t, t) | (t, t)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_reseeded_server_keeps_its_data_and_draws_other_values() {
    let server = after_setup(&format!("{SCHEMA}; insert into event default values"));
    let mut twin = server.clone();
    assert!(twin.reseed());
    assert_eq!(twin.contents(), server.contents());
    for draw in ["select random()", "select gen_random_uuid()", "select uuid_generate_v4()"] {
        assert_ne!(serve(&mut twin.clone(), 0, draw, false), serve(&mut server.clone(), 0, draw, false));
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_committed_timestamp_is_in_the_past() {
    let client = "insert into event default values / select bool_and(at < now()) from event";
    assert_eq!(replies(&[client; 2], 1), set(&["(t) | (t)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_listener_is_notified_at_the_commit() {
    let push = |server: &Postgres| server.clone().serve(who(0, 0), &Request { connection: 0, ask: Ask::Push }, None);
    let mut server = after_setup(SCHEMA);
    for (client, sql) in [(0, "listen news"), (1, "begin"), (1, "notify news, 'hello'")] {
        serve(&mut server, client, sql, false).unwrap().unwrap();
    }
    assert_eq!(push(&server), Served::Waits);
    serve(&mut server, 1, "commit", false).unwrap().unwrap();
    let Served::Done(Ok(reply)) = push(&server) else { panic!("there is no notification") };
    assert_eq!(Postgres::describe_reply(&reply), "notification 'hello' on news");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_waiting_statement_of_a_dead_client_still_commits() {
    let mut server = after_setup(SCHEMA);
    serve(&mut server, 0, &format!("begin; {}", BUMP[0]), false).unwrap().unwrap();
    assert_eq!(serve(&mut server, 1, BUMP[0], false), Some(None));
    server.died(who(1, 0));
    let own_steps = |server: &Postgres| server.events().into_iter().find(|event| Postgres::fault(event).is_none());
    assert_eq!(own_steps(&server), None);
    serve(&mut server, 0, "commit", false).unwrap().unwrap();
    while let Some(event) = own_steps(&server) {
        server.take(&event);
    }
    assert_eq!(server.contents()[0].1, "{n: 2}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn an_idle_connection_can_break_and_lose_its_lock() {
    let (mut server, lock) = (after_setup(SCHEMA), "select pg_try_advisory_lock(1)");
    assert_eq!([0, 1].map(|client| serve(&mut server, client, lock, false).unwrap().unwrap()), ["(t)", "(f)"]);
    let [event] = server.events()[..] else { panic!("only the holder's connection matters") };
    assert_eq!(server.victim(&event), Some(who(0, 0)));
    server.take(&event);
    assert_eq!(serve(&mut server, 1, lock, false).unwrap().unwrap(), "(t)");
    assert!(matches!(server.serve(who(0, 0), &super::request(lock), None), Served::Done(Ok(reply)) if reply.is_last));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_statement_can_miss_one_that_has_not_committed_yet() {
    let client = "insert into event (chance) select 1 where not exists (select from event)";
    assert!(replies(&[client; 2], 0).contains("INSERT 0 1 | INSERT 0 1"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_commit_is_seen_while_somebody_waits_for_its_row() {
    let mut server = after_setup(SCHEMA);
    serve(&mut server, 0, &format!("begin; {}", BUMP[0]), false).unwrap().unwrap();
    assert_eq!(serve(&mut server, 1, "select n from cell where id = 1 for update", false), Some(None));
    serve(&mut server, 0, "commit", false).unwrap().unwrap();
    assert_eq!(server.contents()[0].1, "{n: 1}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_audit_finds_session_state_that_a_restore_loses() {
    let mut server = after_setup(SCHEMA);
    server.record_history();
    let [run] = &last_states(&server, &programs(&[&format!("select configure() / {} / show work_mem", BUMP[0])]))[..]
    else {
        panic!("one client has one run")
    };
    let refusal = run.server.audit().unwrap_err().to_string();
    assert!(refusal.contains("`show work_mem` has led to `('4MB')`, and to `('77MB')`"), "{refusal}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_change_of_the_schema_is_refused_unless_it_does_nothing() {
    let server = after_setup(SCHEMA);
    assert_eq!(serve(&mut server.clone(), 0, "create table if not exists cell ()", false), Some(Some("OK".into())));
    let swallowed = "do $$ begin drop table cell; exception when others then null; end $$";
    for (sql, tag) in [(swallowed, "`DROP TABLE`"), ("create role visitor", "`CREATE ROLE`")] {
        let refusal = refusal(|| drop(serve(&mut server.clone(), 0, sql, false)));
        assert!(refusal.contains(tag), "{refusal}");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_deadlock_lasts_for_its_timeout() {
    let outcomes = |settings: &str| {
        let clients = [[0, 1], [1, 0]].map(|[a, b]| format!("{settings}; begin; {} / {}", BUMP[a], BUMP[b]));
        Vec::from_iter(replies(&[&clients[0], &clients[1]], 1)).concat()
    };
    let short_wait = outcomes("set lock_timeout = 500");
    assert!(short_wait.contains("55P03") && !short_wait.contains("40P01"), "{short_wait}");
    let early_check = outcomes("set lock_timeout = 500; set deadlock_timeout = 100");
    assert!(early_check.contains("40P01") && !early_check.contains("55P03"), "{early_check}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_restore_repeats_neither_a_failed_setting_nor_the_call_beside_one() {
    let failed = format!("begin / set work_mem = '9MB' / select 1/0 / commit / {} / show work_mem", BUMP[0]);
    let mixed = "begin / select set_config('work_mem', '8MB', true), bump() / commit / select / select / show work_mem";
    for client in [&failed, mixed] {
        assert_eq!(replies(&[client, BUMP[1]], 5), set(&["('4MB') | -"]));
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_further_lock_of_a_holder_is_a_change() {
    let (mut server, mut prints) = (after_setup(SCHEMA), BTreeSet::new());
    for sql in ["select pg_advisory_lock(1)", "select pg_advisory_lock(2)", "select n from cell"] {
        serve(&mut server, 0, sql, false).unwrap().unwrap();
        let mut hasher = std::hash::DefaultHasher::new();
        server.hash_data(&mut hasher);
        prints.insert(std::hash::Hasher::finish(&hasher));
    }
    assert_eq!(prints.len(), 2);
}
