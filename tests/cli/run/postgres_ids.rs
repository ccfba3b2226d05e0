//! Serial orders are compared up to a bijection between the ids that PostgreSQL generates.

use super::real_postgres::folder;
use super::{SERIAL, expect};

const FAMILY: &str = "create table parent (id serial primary key, n int, token uuid default gen_random_uuid()); \
                      create table child (id serial, n int, parent int, doc jsonb)";
const NEW_PARENT: &str = "insert into parent default values returning id";
/// Orders the clients independently of any sequence.
const COUNT: &str = "update c set n = n + 1 returning n";
const RENAMED: &str = "generated ids";

const REORDERED: &str = "an older or a newer id";
const MARK: &str = "create table event (id serial primary key); create table mark as select 0 as last";
const NEW_EVENT: &str = "insert into event default values returning id";

/// Warnings are errors.
#[track_caller]
fn check(schema: &str, queries: &[&str], code: i32, text: &str) {
    check_with(&[], schema, queries, code, text);
}

#[track_caller]
fn check_with(flags: &[&str], schema: &str, queries: &[&str], code: i32, text: &str) {
    let setup = shlex::try_join(["./client", schema, "create table c (n int); insert into c values (0)"]).unwrap();
    let run = ["run", "--postgres", "--deny-warnings", "--setup", &setup];
    expect(&folder().run(&[&run, flags, &["--", "./client"], queries].concat()), code, &[text]);
}

#[test]
#[ignore = "needs postgresql"]
fn new_ids_may_be_renamed_wherever_they_are_copied() {
    let child = "with c as (update c set n = n + 1 returning n) \
                 insert into child (n, parent, doc) select n, $, jsonb_build_object('order', 'A-$') from c \
                 returning parent";
    check(FAMILY, &[NEW_PARENT, child, "result created $"], 0, RENAMED);
    let token = "insert into parent default values returning token";
    check(FAMILY, &[token, "result created $", COUNT, "result number $"], 0, RENAMED);
}

#[test]
#[ignore = "needs postgresql"]
fn any_kind_of_sequence_gives_ids() {
    for options in ["start 1000 increment -1 maxvalue 1000", "increment -1", "start 0 minvalue 0", "maxvalue 300"] {
        let table = "create table t (id text primary key default 'N2026' || nextval('s'), n int)";
        check(&format!("create sequence s {options}; {table}"), &[COUNT, "insert into t (n) values ($)"], 0, RENAMED);
    }
}

#[test]
#[ignore = "needs postgresql"]
fn interchangeable_rows_are_not_permuted() {
    // A search that binds the ten orders before their payments tries 10! bindings.
    let schema = "create table orders (id serial primary key); create table pay (id serial primary key, o int); \
                  create table ship (pay int, n int)";
    let chains = "with a as (insert into orders select from generate_series(1, 5) returning id), \
                  b as (insert into pay (o) select id from a returning id) insert into ship select id, $ from b";
    check(schema, &[COUNT, chains], 0, RENAMED);
}

#[test]
#[ignore = "needs postgresql"]
fn two_ids_are_not_renamed_to_one() {
    let (newest, child) = ("select max(id) from parent", "insert into child (parent) values ($)");
    check(FAMILY, &[NEW_PARENT, newest, child], 1, SERIAL);
    check(FAMILY, &[NEW_PARENT, newest, "result created $"], 1, "both clients returned 'created 2'");
    let schema = "create sequence s; create table t (id int, n int, primary key (id, n))";
    check(schema, &["select nextval('s')", COUNT, "insert into t select last_value, $ from s"], 1, SERIAL);
}

#[test]
#[ignore = "needs postgresql"]
fn a_new_id_is_not_renamed_to_one_of_the_setup() {
    // The first client draws a token, and the second writes back the one that it has read.
    let schema = "create sequence s; create table t as select nextval('s') as token";
    let read = "with c as (update c set n = n + 1 returning n) select case n when 1 then 0 else token end from c, t";
    check(schema, &[read, "update t set token = case $ when 0 then nextval('s') else $ end"], 1, SERIAL);
}

#[test]
#[ignore = "needs postgresql"]
fn swapped_references_are_found() {
    let parent = "with c as (update c set n = n + 1 returning n) insert into parent (n) select n from c returning n";
    let child =
        "insert into child (n, parent) select $, max(id) from parent where id not in (select parent from child)";
    check(FAMILY, &[parent, child], 1, SERIAL);
}

#[test]
#[ignore = "needs postgresql"]
fn a_mark_that_may_go_back_has_a_warning() {
    check(MARK, &[NEW_EVENT, "update mark set last = $"], 1, REORDERED);
    // No row has the other token.
    check(MARK, &["select nextval('event_id_seq')", "update mark set last = $"], 1, REORDERED);
    let both = "update mark set first = coalesce(first, $), last = $";
    check(&format!("{MARK}, null::int as first"), &[NEW_EVENT, both], 1, REORDERED);
    let cursor = format!("{MARK}; create table cursor (id serial primary key, name int unique, last int)");
    let upsert = "insert into cursor (name, last) values (0, $) on conflict (name) do update set last = excluded.last";
    check(&cursor, &[NEW_EVENT, upsert], 1, REORDERED);
}

#[test]
#[ignore = "needs postgresql"]
fn a_reference_in_each_clients_own_row_has_no_warning() {
    let schema = format!("{MARK}; create table owner (n int primary key, event int)");
    let own = "with c as (update c set n = n + 1 returning n) insert into owner select n, $ from c";
    check(&schema, &[NEW_EVENT, own, NEW_EVENT], 0, RENAMED);
}

#[test]
#[ignore = "needs postgresql"]
fn a_mark_that_only_advances_has_no_warning() {
    check(MARK, &[NEW_EVENT, "update mark set last = greatest(last, $)"], 0, "holds");
}

#[test]
#[ignore = "needs postgresql"]
fn a_gap_in_the_ids_has_no_warning() {
    // The client that is not first at the counter drops its id.
    let keep = "with c as (update c set n = n + 1 returning n), \
                e as (insert into event select $ from c where n = 1 returning id) update mark set last = id from e";
    check(MARK, &["select nextval('event_id_seq')", keep], 0, RENAMED);
}

#[test]
#[ignore = "needs postgresql"]
fn a_key_that_is_computed_from_an_id_can_be_ignored() {
    let schema = "create sequence s; create table t (code text primary key, n int)";
    let insert = "with c as (update c set n = n + 1 returning n) insert into t select md5('$'), n from c";
    check(schema, &["select nextval('s')", insert], 1, SERIAL);
    check_with(&["--ignore", "t.code"], schema, &["select nextval('s')", insert], 0, "holds");
}

#[test]
#[ignore = "needs postgresql"]
fn a_constant_uuid_is_not_renamed() {
    let id = "6f1c2b9e-58d4-4a07-b3c1-92e0d7a45f18";
    let schema = format!("create table t (id uuid primary key, n int); insert into t values ('{id}', 0)");
    let [read, write] = ["select n from t", "update t set n = 0$ + 1"].map(|it| format!("{it} where id = '{id}'"));
    check(&schema, &[&read, &write], 1, "is {n: 1}, and would be {n: 2}");
    let schema = format!("{schema}; create table child (parent uuid references t)");
    check(&schema, &[&format!("insert into child values ('{id}')")], 0, "holds");
}

#[test]
#[ignore = "needs postgresql"]
fn a_history_whose_ids_fit_only_in_reverse_has_a_notice() {
    // The clients are in the order of the counter, and the later one may insert first.
    let schema = "create table history (id serial primary key, n int)";
    let insert = "insert into history (n) values ($)";
    check(schema, &[COUNT, insert], 0, "fit a serial order only in reverse");
    check_with(&["--deny-notices"], schema, &[COUNT, insert], 1, "new ids are in a serial order");
    check_with(&["--deny-notices"], schema, &["begin", COUNT, insert, "commit"], 0, "holds");
}
