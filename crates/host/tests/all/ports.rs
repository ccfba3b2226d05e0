//! Client libraries against servers on real ports, with faults on demand.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use overtake_host::Ports;
use redis::Commands;

/// A server of the test's own, and a way to ask for faults.
fn start(server: &'static str) -> (SocketAddr, impl FnMut(&str) -> String) {
    let ports = Ports::open(0, 0).expect("there are free ports");
    let (address, control) = ports.addresses();
    std::thread::spawn(move || ports.serve(server, 0));
    let mut control = BufReader::new(TcpStream::connect(control).expect("the control port listens"));
    let ask = move |fault: &str| {
        control.get_mut().write_all(format!("{fault}\n").as_bytes()).expect("it listens");
        let mut answer = String::new();
        control.read_line(&mut answer).expect("it answers");
        answer.trim_end().into()
    };
    (address, ask)
}

#[test]
fn redis_loses_what_it_is_told_to() {
    let (address, mut ask) = start("redis");
    let client = redis::Client::open(format!("redis://{address}")).unwrap();
    let connect = || client.get_connection().unwrap();
    assert_eq!(connect().incr::<_, _, i64>("count", 1), Ok(1));
    // The caller cannot tell one from the other.
    for (lost, count) in [("request", 1), ("reply", 2)] {
        let mut connection = connect();
        ask(&format!("lose the next {lost}"));
        assert!(connection.incr::<_, _, i64>("count", 1).unwrap_err().is_connection_dropped());
        assert_eq!(connect().get::<_, i64>("count"), Ok(count), "its {lost} was lost");
    }
}

/// It has a server of its own, because one may not have seen the end of an earlier connection yet.
#[test]
fn redis_drops_its_connections() {
    let (address, mut ask) = start("redis");
    let mut connection = redis::Client::open(format!("redis://{address}")).unwrap().get_connection().unwrap();
    assert_eq!(connection.incr::<_, _, i64>("count", 1), Ok(1));
    assert_eq!(ask("drop connections"), "ok: 1 dropped");
    assert!(connection.get::<_, i64>("count").is_err());
    assert!(ask("drop everything").starts_with("error: \"drop everything\" is none of: drop connections, "));
}

#[test]
fn time_passes_in_redis() {
    let (address, mut ask) = start("redis");
    let client = redis::Client::open(format!("redis://{address}")).unwrap();
    let mut connection = client.get_connection().unwrap();
    connection.set_ex::<_, _, ()>("lock", "me", 3600).unwrap();
    assert_eq!(ask("skip 59min"), "ok: 59min have passed");
    assert_eq!(connection.get::<_, Option<String>>("lock").unwrap().as_deref(), Some("me"));
    ask("skip 1min");
    assert_eq!(connection.get::<_, Option<String>>("lock"), Ok(None));
    // Somebody waits until another client has something.
    let mut other = client.get_connection().unwrap();
    let waits = std::thread::spawn(move || other.blpop::<_, (String, String)>("jobs", 0.0));
    let is_blocked = |connection: &mut redis::Connection| {
        redis::cmd("INFO").arg("clients").query::<String>(connection).unwrap().contains("blocked_clients:1")
    };
    while !is_blocked(&mut connection) {
        std::thread::yield_now();
    }
    connection.rpush::<_, _, ()>("jobs", "first").unwrap();
    assert_eq!(waits.join().unwrap(), Ok(("jobs".into(), "first".into())));
    // Others wait for a time.
    let mut other = client.get_connection().unwrap();
    let waits = std::thread::spawn(move || other.blpop::<_, Option<(String, String)>>("jobs", 3600.0));
    while !is_blocked(&mut connection) {
        std::thread::yield_now();
    }
    ask("skip 1h");
    assert_eq!(waits.join().unwrap(), Ok(None));
    // There is no replica, so WAIT blocks until its timeout.
    let mut other = client.get_connection().unwrap();
    let waits = std::thread::spawn(move || redis::cmd("WAIT").arg(1).arg(3_600_000).query::<i64>(&mut other));
    while !is_blocked(&mut connection) {
        assert!(!waits.is_finished());
    }
    ask("skip 1h");
    assert_eq!(waits.join().unwrap(), Ok(0));
}

#[test]
fn a_deadline_follows_its_key() {
    let mut redis = overtake_sim::stores::Redis::default();
    redis.advance_to(0);
    for key in ["renamed", "renewed", "kept"] {
        redis.execute(&["SET", key, "x", "PX", "10"]);
    }
    redis.execute(&["RENAME", "renamed", "other"]);
    redis.execute(&["PEXPIRE", "renewed", "20"]);
    redis.execute(&["PERSIST", "kept"]);
    redis.execute(&["SWAPDB", "0", "1"]);
    for (now, keys) in [(9, 3), (10, 2), (19, 2), (20, 1)] {
        redis.advance_to(now);
        assert_eq!(redis.items().count(), keys, "at {now}");
    }
}

#[test]
fn memcached_forgets_in_time_and_when_it_starts_again() {
    let (address, mut ask) = start("memcached");
    let mut connection = TcpStream::connect(address).unwrap();
    let mut tells = |command: &str, reply: &str| {
        connection.write_all(command.as_bytes()).unwrap();
        let mut told = vec![0; reply.len()];
        connection.read_exact(&mut told).unwrap();
        assert_eq!(String::from_utf8(told).unwrap(), reply, "{command}");
    };
    tells("set session 0 60 2\r\nme\r\nset config 0 0 1\r\n1\r\n", "STORED\r\nSTORED\r\n");
    ask("skip 59s");
    tells("get session\r\n", "VALUE session 0 2\r\nme\r\nEND\r\n");
    ask("skip 2s");
    tells("get session\r\nincr config 2\r\n", "END\r\n3\r\n");
    assert_eq!(ask("restart"), "ok: it is empty");
    tells("get config\r\n", "END\r\n");
}

#[cfg(feature = "mongodb")]
#[test]
fn clients_of_mongodb_find_what_others_have_written() {
    use super::mongodb_reference::Real;
    use bson::doc;

    let (address, mut ask) = start("mongodb");
    let connect = || Real { stream: TcpStream::connect(address).unwrap(), read: Vec::new() };
    let (mut one, mut other) = (connect(), connect());
    let insert = doc! { "insert": "orders", "documents": [{ "_id": 7, "state": "new" }], "$db": "shop" };
    assert_eq!(one.answer(&insert).get_i32("n").unwrap(), 1);
    let found = other.answer(&doc! { "find": "orders", "filter": { "state": "new" }, "$db": "shop" });
    let found = found.get_document("cursor").and_then(|cursor| cursor.get_array("firstBatch")).unwrap().clone();
    assert_eq!(found, [doc! { "_id": 7, "state": "new" }.into()]);
    // A write that libraries send again when its reply is lost takes effect once.
    let update = doc! {
        "update": "orders", "updates": [{ "q": { "_id": 7 }, "u": { "$inc": { "sent": 1 } } }], "$db": "shop",
        "lsid": { "id": 1 }, "txnNumber": 1_i64,
    };
    assert_eq!([&mut one, &mut other].map(|client| client.answer(&update).get_i32("nModified").unwrap()), [1, 1]);
    let found = one.answer(&doc! { "find": "orders", "filter": { "sent": 1 }, "$db": "shop" });
    assert_eq!(found.get_document("cursor").and_then(|cursor| cursor.get_array("firstBatch")).unwrap().len(), 1);
    assert_eq!(ask("drop connections"), "ok: 2 dropped");
    assert_eq!(connect().answer(&insert).get_array("writeErrors").unwrap().len(), 1);
}
