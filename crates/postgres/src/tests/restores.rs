//! What a schema can contain without a restore changing it.

use std::collections::BTreeSet;

use overtake_base::record::Ignored;
use overtake_stores::server::{RecordNames, Server};

use super::{Run, after_setup, last_states, programs, refusal, serve};

/// The last reply of each client in each outcome. Every run passes its audit.
fn last_replies(setup: &str, clients: &[&str]) -> Vec<String> {
    let mut server = after_setup(setup);
    server.record_history();
    let runs = last_states(&server, &programs(clients));
    runs.iter().for_each(|run| run.server.audit().unwrap());
    let told = |run: &Run| Vec::from_iter(run.replies.iter().map(|it| &**it.last().unwrap())).join(" | ");
    BTreeSet::from_iter(runs.iter().map(told)).into_iter().collect()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn constraints_apply_to_clients_and_not_to_a_restore() {
    let setup = "
        create domain small as int; create table cell (n int, m small, day date check (day = current_date));
        insert into cell values (-1, 99, current_date);
        alter table cell add check (n > 0) not valid; alter domain small add check (value < 10) not valid";
    let clients =
        ["insert into cell values (1, 1) / insert into cell values (0, 1)", "insert into cell values (1, 50)"];
    let [replies] = &last_replies(setup, &clients)[..] else { panic!("the order matters") };
    assert_eq!(replies.matches("error 23514").count(), 2, "{replies}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_restore_fires_no_trigger_and_no_rule() {
    let setup = "
        create table cell (n int); insert into cell values (1);
        create function double() returns trigger language plpgsql as 'begin new.n := 2 * new.n; return new; end';
        create trigger always before insert on cell for each row execute function double();
        create trigger replica before insert on cell for each row execute function double();
        create rule kept as on delete to cell do instead nothing;
        alter table cell enable always trigger always, enable replica trigger replica, enable always rule kept";
    let client = "insert into cell values (5) / delete from cell / select n from cell order by n";
    assert_eq!(last_replies(setup, &[client]), ["(1), (10)"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn an_update_keeps_a_rows_place_in_an_index_and_moves_it_in_the_table() {
    let setup = "
        create table shelf (id int generated always as identity primary key, product int, n int);
        create index on shelf (product); insert into shelf (product, n) values (7, 0), (7, 0), (7, 0)";
    let client = "update shelf set n = 1 where id = 2 / update shelf set n = 1 where id = 1 / select \
                  (select id from shelf where product = 7 limit 1), \
                  (select string_agg(id || '/' || n, ' ') from shelf)";
    assert_eq!(last_replies(setup, &[client]), ["(1, '3/0 2/1 1/1')"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_materialized_view_is_data() {
    let setup = "
        create table cell (n int); insert into cell values (1);
        create materialized view total as select sum(n) from cell; create unique index on total (sum)";
    for refresh in ["refresh materialized view", "refresh materialized view concurrently"] {
        let writer = format!("update cell set n = 2 / {refresh} total / table total");
        assert_eq!(last_replies(setup, &[&writer, "table total"]), ["(2) | (1)", "(2) | (2)"]);
    }
    let mut server = after_setup(setup);
    for sql in ["begin", "table total"] {
        serve(&mut server, 0, sql, false).unwrap().unwrap();
    }
    assert_eq!(serve(&mut server, 1, "refresh materialized view total", false), Some(None));
    assert_eq!(server.blockers().len(), 1);

    let emptied = "refresh materialized view total with no data";
    let refusal = refusal(|| drop(serve(&mut after_setup(setup), 0, emptied, false)));
    assert!(refusal.contains("`WITH NO DATA`"), "{refusal}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_sequence_with_a_cache_repeats() {
    let client = "select nextval('ids') / select nextval('ids')";
    assert_eq!(last_replies("create sequence ids cache 50", &[client]), ["(2)"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_custom_setting_exists_only_in_the_sessions_that_have_set_it() {
    let read = "select current_setting('shop.tenant', true)";
    let setter = format!("begin / set local shop.tenant = 'a' / commit / insert into cell values (1) / {read}");
    let other = format!("insert into cell values (2) / {read}");
    assert_eq!(last_replies("create table cell (n int)", &[&setter, &other]), ["('') | (NULL)"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn uuids_with_a_time_repeat() {
    let has_v7 = serve(&mut after_setup("select"), 0, "select uuidv7()", false).unwrap().unwrap().starts_with("('");
    let setup = "create extension \"uuid-ossp\"; create table log (id uuid primary key)";
    for call in ["uuid_generate_v1()", "uuid_generate_v1mc()"].into_iter().chain(has_v7.then_some("uuidv7()")) {
        let client = format!("insert into log select {call} from generate_series(1, 3)");
        assert_eq!(last_replies(setup, &[&client, &client]), ["INSERT 0 3 | INSERT 0 3"]);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn random_uuids_have_no_part_in_common() {
    let ends = "select count(distinct right(gen_random_uuid()::text, 12)) from generate_series(1, 5)";
    assert_eq!(last_replies("select", &[ends]), ["(5)"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_pattern_for_a_table_covers_its_partitions() {
    let server = after_setup(
        "create table sale (id int primary key, n int) partition by list (id);
         create table rest partition of sale default; insert into sale values (1, 5)",
    );
    let records = |pattern: &str| {
        let ignored = Ignored::new(&[pattern.into()], false);
        server.records(RecordNames { ignored: &ignored, has_shared_keys: false }, 0)
    };
    assert!(records("sale").is_empty() && records("sale[1]").is_empty());
    assert_eq!(records("sale.n"), records("rest.n"));
    assert_ne!(records("sale.n"), records("other.n"));
}
