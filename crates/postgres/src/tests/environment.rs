//! What a session starts with, and what it cannot reach.

use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;

use overtake_base::names::{Data, who};
use overtake_stores::server::{Served, Server};

use super::{after_setup, refusal, serve};
use crate::{Ask, Messages, Postgres, Request, wire};

/// The reply in a session with these startup parameters.
fn reply(server: &Postgres, parameters: &[&str], sql: &str) -> String {
    let startup = Data::from(format!("\0\x03\0\0{}\0\0", parameters.join("\0")).into_bytes());
    let ask = Ask::Send { startup, messages: Messages::new(wire::query(sql), |_| {}), is_idle: true };
    match server.clone().serve(who(0, 0), &Request { connection: 0, ask }, None) {
        Served::Done(Ok(reply)) => Postgres::describe_reply(&reply),
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn letters_beyond_ascii_have_a_case() {
    let sql = "select upper('ñandú'), 'Ørsted' ilike 'ø%', 'Z' < 'a'";
    assert_eq!(serve(&mut after_setup("select"), 0, sql, false).unwrap().unwrap(), "('ÑANDÚ', t, t)");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_session_has_the_defaults_of_the_database_that_it_names() {
    let mut server = Postgres::default();
    server.start_setup();
    let defaults = "
        create role clerk login; create role boss login;
        alter database store set my.level = 'of the database'; alter database store set log_statement = 'ddl';
        alter role clerk set my.level = 'role'; alter role boss set my.level = 'role';
        alter role boss in database store set my.level = 'both'";
    for sql in ["create database store", defaults] {
        assert!(!serve(&mut server, 0, sql, false).unwrap().unwrap().contains("error"));
    }
    server.forget_clients();
    let level = |parameters: &[&str]| reply(&server, parameters, "select current_setting('my.level', true)");
    assert_eq!(level(&["user", "nobody", "database", "store"]), "('of the database')");
    assert_eq!(level(&["user", "store"]), "('of the database')");
    assert_eq!(level(&["user", "nobody", "database", "other"]), "(NULL)");
    assert_eq!(level(&["user", "clerk", "database", "store"]), "('role')");
    assert_eq!(level(&["user", "boss", "database", "store"]), "('both')");
    assert_eq!(level(&["user", "boss", "database", "store", "options", "-c my.level=own"]), "('own')");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn no_statement_reaches_another_server_or_starts_a_program() {
    let folder = tempfile::tempdir_in("/tmp").unwrap();
    let (path, socket) = (folder.path().display(), folder.path().join(".s.PGSQL.5432"));
    let (tcp, unix) = (TcpListener::bind("127.0.0.1:0").unwrap(), UnixListener::bind(&socket).unwrap());
    tcp.set_nonblocking(true).and(unix.set_nonblocking(true)).unwrap();
    for path in [folder.path(), &socket] {
        std::fs::set_permissions(path, PermissionsExt::from_mode(0o777)).unwrap();
    }
    let port = tcp.local_addr().unwrap().port();
    let server = after_setup(&format!(
        "create extension dblink; create extension postgres_fdw;
         create server other foreign data wrapper postgres_fdw
            options (host '127.0.0.1', port '{port}', connect_timeout '2');
         create user mapping for public server other; create foreign table remote (n int) server other"
    ));
    let swallowed =
        format!("perform dblink_connect('host={path} connect_timeout=2'); exception when others then null;");
    for (sql, cause) in [
        ("table remote".into(), "connect to a server"),
        (format!("do $$ begin {swallowed} end $$"), "connect to a server"),
        (format!("copy (select) to program 'touch {path}/ran'"), "start a program"),
    ] {
        let refusal = refusal(|| drop(serve(&mut server.clone(), 0, &sql, false)));
        assert!(refusal.contains(cause), "{refusal}");
    }
    let source = format!("host=127.0.0.1 port={port} connect_timeout=2");
    let in_setup = refusal(|| drop(after_setup(&format!("create subscription s connection '{source}' publication p"))));
    assert!(in_setup.contains("connect to a server"), "{in_setup}");
    assert!(tcp.accept().is_err() && unix.accept().is_err() && !folder.path().join("ran").exists());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_kernel_confines_a_backend() {
    let filters = |status: &str| {
        status.lines().find_map(|line| line.strip_prefix("Seccomp_filters:")?.trim().parse::<u32>().ok()).unwrap()
    };
    let own = filters(&std::fs::read_to_string("/proc/self/status").unwrap());
    let sql = r"select substring(pg_read_file('/proc/self/status') from 'Seccomp_filters:\s*(\d+)')::int";
    assert_eq!(serve(&mut after_setup("select"), 0, sql, false).unwrap().unwrap(), format!("({})", own + 1));
}
