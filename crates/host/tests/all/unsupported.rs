//! What a server does not simulate ends a check by name, even if the client swallows the error.

use overtake_checker::property::Property;
use overtake_checker::{Options, Scenario, Verdict, check, scenario};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::zookeeper_watches::{Session, sized};

fn assert_refused(scenario: Scenario, name: &str) {
    let ends = Property::eventually("everybody ends", "", |view| view.everybody_is_done()).seen_to_fail();
    match check(&scenario.may_fail().property(ends), &Options::default()).map(|checked| checked.verdict) {
        Ok(Verdict::NotCheckable(why)) if why.contains(name) => {}
        other => panic!("{name}: {other:?}"),
    }
}

/// Sends a request and ignores what the reply says.
async fn send(address: String, request: &str) -> std::io::Result<()> {
    let mut stream = TcpStream::connect(address.trim_start_matches("redis://").trim_end_matches('/')).await?;
    stream.write_all(format!("{request}\r\n").as_bytes()).await?;
    stream.read_u8().await.map(drop)
}

#[test]
fn redis_names_what_it_lacks() {
    for (request, name) in [
        ("MULTI\nPFADD a b\nEXEC", "PFADD"),
        ("SET a b IFEQ c", "IFEQ"),
        ("CLIENT REPLY OFF", "CLIENT REPLY OFF"),
        ("CLIENT KILL ID 1", "CLIENT KILL"),
        ("CONFIG SET maxmemory 1", "maxmemory"),
        ("CONFIG SET min-replicas-to-write 1", "min-replicas-to-write"),
        ("WAIT 2 0", "more than one replica"),
        ("EVAL 'redis.pcall(ARGV[1], 1)' 0 pfcount", "PFCOUNT"),
        ("EVAL 'pcall(redis.call, ARGV[1], 1)' 0 dump", "DUMP"),
        ("EVAL 'pcall(redis.setresp, 3)' 0", "setresp"),
        ("EVAL 'pcall(redis.set_repl, redis.REPL_NONE)' 0", "set_repl"),
        ("EVAL 'pcall(cjson.encode_number_precision, 3)' 0", "encode_number_precision"),
        ("EVAL 'while true do end' 0", "steps"),
    ] {
        assert_refused(scenario("redis").redis().clients(1, move |host| send(host.redis_url(), request)), name);
    }
}

#[test]
fn memcached_names_what_it_lacks() {
    for (request, name) in [("me k", "command me"), ("mg k t", "flag t of mg"), ("flush_all 9 noreply", "flush_all")] {
        let one = scenario("memcached").memcached(1);
        assert_refused(one.clients(1, move |host| send(host.memcached_addresses()[0].clone(), request)), name);
    }
}

#[test]
fn zookeeper_names_what_it_lacks() {
    let create = |permissions, mode| {
        let acl = [vec![0, 0, 0, 1, 0, 0, 0, permissions], sized(b"world"), sized(b"anyone")].concat();
        [sized(b""), acl, vec![0, 0, 0, mode]].concat()
    };
    for (op, path, rest, name) in [
        (1, "/a", create(1, 0), "ACLs"),
        (1, "/a", create(31, 5), "createTTL"),
        (3, "/zookeeper", vec![0], "/zookeeper"),
        (103, "/", vec![], "getEphemerals"),
    ] {
        let one = scenario("zookeeper").zookeeper().clients(1, move |host| {
            let rest = rest.clone();
            async move { Session::open(&host.zookeeper_address()).await?.call(op, path, &rest).await.map(drop) }
        });
        assert_refused(one, name);
    }
}
