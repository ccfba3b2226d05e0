//! The anomalies of Adya (1999) and Bailis et al. (2014) that Kleppmann's Hermitage tests, at each isolation level.
//!
//! Hermitage runs one order of each. Here, an anomaly must show in some order at the levels that allow it, and in none
//! at the others.

use super::{End, after_setup, ends, programs};

const LEVELS: [&str; 4] = ["read uncommitted", "read committed", "repeatable read", "serializable"];
const READ_COMMITTED: usize = 0;
const REPEATABLE_READ: usize = 2;
const SERIALIZABLE: usize = 3;

const READ_X: &str = "select n from cell where id = 'x'";
const READ_Y: &str = "select n from cell where id = 'y'";

fn write(id: &str, n: u32) -> String {
    format!("update cell set n = {n} where id = '{id}'")
}

/// Whether the client has committed, and these are the rows that it has read.
fn has_read((replies, _): &End, client: usize, rows: &[&str]) -> bool {
    let reads = replies[client].iter().filter(|reply| reply.starts_with('(') || *reply == "no rows");
    reads.eq(rows) && replies[client].last().is_some_and(|reply| reply == "OK")
}

fn has_values((_, rows): &End, values: [u32; 2]) -> bool {
    rows.iter().map(|(_, row)| row.clone()).eq(values.map(|n| format!("{{n: {n}}}")))
}

/// `first` is the index of the weakest level that prevents it. `near` is an outcome that every level has, which shows
/// that the clients run as intended.
#[track_caller]
fn check(first: usize, clients: &[String], is_anomaly: impl Fn(&End) -> bool, near: impl Fn(&End) -> bool) {
    let server =
        after_setup("create table cell (id text primary key, n int); insert into cell values ('x', 0), ('y', 0)");
    for (at, level) in LEVELS.iter().enumerate() {
        let end = |client: &str| if client.ends_with("rollback") { "" } else { " / commit" };
        let clients =
            Vec::from_iter(clients.iter().map(|it| format!("begin isolation level {level} / {it}{}", end(it))));
        let ends = ends(&server, &programs(&Vec::from_iter(clients.iter().map(String::as_str))));
        assert_eq!(ends.iter().any(&is_anomaly), at < first, "{level}: {ends:#?}");
        assert!(ends.iter().any(&near), "{level}: {ends:#?}");
    }
}

fn writes_both(n: u32) -> String {
    format!("{} / {}", write("x", n), write("y", n))
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g0_write_cycles() {
    let is_mixed = |end: &End| has_values(end, [1, 2]) || has_values(end, [2, 1]);
    check(READ_COMMITTED, &[writes_both(1), writes_both(2)], is_mixed, |end| has_values(end, [1, 1]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g1a_aborted_reads() {
    let clients = [format!("{} / rollback", write("x", 1)), READ_X.into()];
    check(READ_COMMITTED, &clients, |end| has_read(end, 1, &["(1)"]), |end| has_read(end, 1, &["(0)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g1b_intermediate_reads() {
    let clients = [format!("{} / {}", write("x", 1), write("x", 2)), READ_X.into()];
    check(READ_COMMITTED, &clients, |end| has_read(end, 1, &["(1)"]), |end| has_read(end, 1, &["(2)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g1c_circular_information_flow() {
    let clients = [format!("{} / {READ_Y}", write("x", 1)), format!("{} / {READ_X}", write("y", 2))];
    let is_circular = |end: &End| has_read(end, 0, &["(2)"]) && has_read(end, 1, &["(1)"]);
    check(READ_COMMITTED, &clients, is_circular, |end| has_read(end, 0, &["(2)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn otv_observed_transaction_vanishes() {
    let clients = [writes_both(1), writes_both(2), format!("{READ_X} / {READ_Y}")];
    let vanishes =
        |end: &End| has_read(end, 2, &["(1)", "(0)"]) || has_read(end, 2, &["(2)", "(1)"]) && has_values(end, [2, 2]);
    check(READ_COMMITTED, &clients, vanishes, |end| has_read(end, 2, &["(1)", "(1)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn pmp_predicate_many_preceders() {
    let count = "select count(*) from cell where n = 5";
    let clients = [format!("{count} / {count}"), "insert into cell values ('z', 5)".into()];
    check(REPEATABLE_READ, &clients, |end| has_read(end, 0, &["(0)", "(1)"]), |end| has_read(end, 0, &["(1)", "(1)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn p4_lost_update() {
    let clients = [1, 2].map(|n| format!("{READ_X} / {}", write("x", n)));
    let is_lost = |end: &End| has_read(end, 0, &["(0)"]) && has_read(end, 1, &["(0)"]);
    check(REPEATABLE_READ, &clients, is_lost, |end| has_read(end, 1, &["(1)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g_single_read_skew() {
    let clients = [format!("{READ_X} / {READ_Y}"), writes_both(1)];
    check(REPEATABLE_READ, &clients, |end| has_read(end, 0, &["(0)", "(1)"]), |end| has_read(end, 0, &["(1)", "(1)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g2_item_write_skew() {
    let clients = [format!("{READ_Y} / {}", write("x", 1)), format!("{READ_X} / {}", write("y", 2))];
    let is_skewed = |end: &End| has_read(end, 0, &["(0)"]) && has_read(end, 1, &["(0)"]);
    check(SERIALIZABLE, &clients, is_skewed, |end| has_read(end, 1, &["(1)"]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn g2_anti_dependency_cycles() {
    let clients =
        ["a", "b"].map(|id| format!("select count(*) from cell where n = 5 / insert into cell values ('{id}', 5)"));
    let is_cyclic = |end: &End| has_read(end, 0, &["(0)"]) && has_read(end, 1, &["(0)"]);
    check(SERIALIZABLE, &clients, is_cyclic, |end| has_read(end, 1, &["(1)"]));
}

/// Fekete, O'Neil and O'Neil (2004): only the reader makes the two writers unserializable.
#[test]
#[ignore = "needs PostgreSQL"]
fn g2_with_a_read_only_transaction() {
    let clients = [format!("{READ_Y} / {}", write("x", 1)), write("y", 2), "select sum(n) from cell".into()];
    let is_cyclic = |end: &End| has_read(end, 0, &["(0)"]) && has_read(end, 2, &["(2)"]) && has_values(end, [1, 2]);
    check(SERIALIZABLE, &clients, is_cyclic, |end| has_read(end, 2, &["(3)"]));
}
