//! A context hands out addresses that no real server has, and the default ports reach the same simulated servers.
//!
//! Every connection here is made inside a check, where it never reaches the network.

use std::io::Result;

use overtake_checker::property::Property;
use overtake_checker::{Options, Scenario, check, scenario};
use overtake_sim::program::Context;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::zookeeper_watches::Session;

fn with_client<F: Future<Output = Result<()>> + 'static>(servers: Scenario, client: fn(Context) -> F) -> Scenario {
    let ends = Property::eventually("everybody ends", "", |view| view.everybody_is_done()).seen_to_fail();
    servers.clients(1, client).property(ends)
}

/// Returns the first line of the reply.
async fn send(port: u16, request: &str) -> Result<String> {
    let mut stream = BufReader::new(TcpStream::connect(("127.0.0.1", port)).await?);
    stream.write_all(format!("{request}\r\n").as_bytes()).await?;
    Ok(stream.lines().next_line().await?.unwrap_or_default())
}

#[test]
fn each_redis_server_has_two_ports() {
    let client = |host: Context| async move {
        assert_eq!([host.redis_url(), host.redis_url_of(1)], ["redis://127.0.0.1:954", "redis://127.0.0.1:955"]);
        for (port, reply) in [(954, ":1"), (6379, ":2"), (955, ":1"), (6380, ":2")] {
            assert_eq!(send(port, "INCR overtake-test").await?, reply);
        }
        Ok(())
    };
    with_client(scenario("redis").redis_servers(2), client).prove();
}

#[test]
fn each_memcached_node_has_two_ports() {
    let client = |host: Context| async move {
        assert_eq!(host.memcached_addresses(), ["127.0.0.1:916", "127.0.0.1:917"]);
        for (port, reply) in [(916, "STORED"), (11211, "NOT_STORED"), (917, "STORED"), (11212, "NOT_STORED")] {
            assert_eq!(send(port, "add overtake-test 0 0 1\r\nx").await?, reply);
        }
        Ok(())
    };
    with_client(scenario("memcached").memcached(2), client).prove();
}

#[test]
fn zookeeper_has_two_ports() {
    const EXISTS: i32 = 3;
    const NO_NODE: i32 = -101;

    async fn client<const PORT: u16>(host: Context) -> Result<()> {
        assert_eq!(host.zookeeper_address(), "127.0.0.1:835");
        let mut session = Session::open(&format!("127.0.0.1:{PORT}")).await?;
        assert_eq!(session.call(EXISTS, "/missing", &[0]).await?, NO_NODE);
        Ok(())
    }
    with_client(scenario("advertised").zookeeper(), client::<835>).prove();
    with_client(scenario("default").zookeeper(), client::<2181>).prove();
}

#[cfg(feature = "mongodb")]
#[test]
fn mongodb_announces_the_port_that_the_client_chose() {
    use bson::{Document, doc};
    use overtake_host::mongodb::{Asked, message, next};
    use tokio::io::AsyncReadExt;

    async fn run(stream: &mut TcpStream, command: Document) -> Result<Document> {
        stream.write_all(&message(Asked::default(), &command)).await?;
        let mut input = Vec::new();
        loop {
            assert_ne!(stream.read_buf(&mut input).await?, 0);
            if let Some((_, reply)) = next(&mut input) {
                return Ok(reply);
            }
        }
    }
    let client = |host: Context| async move {
        assert_eq!(host.mongodb_url(), "mongodb://127.0.0.1:834/?directConnection=true");
        for (address, inserted) in [("127.0.0.1:834", 1), ("127.0.0.1:27017", 0)] {
            let mut stream = TcpStream::connect(address).await?;
            let hello = run(&mut stream, doc! { "hello": 1, "$db": "admin" }).await?;
            assert_eq!(hello.get_str("me").unwrap(), address);
            let insert = doc! { "insert": "items", "documents": [{ "_id": 1 }], "$db": "overtake-test" };
            assert_eq!(run(&mut stream, insert).await?.get_i32("n").unwrap(), inserted);
        }
        Ok(())
    };
    with_client(scenario("mongodb").mongodb(), client).prove();
}

#[test]
fn no_address_lies_outside_the_unassigned_range() {
    let client = |host: Context| async move { panic!("got {}", host.redis_url_of(35)) };
    let scenario = with_client(scenario("many").redis_servers(36), client);
    let verdict = check(&scenario, &Options::default()).unwrap().verdict;
    assert!(format!("{verdict:?}").contains("only 35 have one"), "{verdict:?}");
}
