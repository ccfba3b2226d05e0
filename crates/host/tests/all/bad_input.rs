//! Malformed, oversized and unsupported requests on a port get an error, and the server keeps serving.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};

use super::real::{connect, simulated};
use super::zookeeper_watches::{Session, sized};

struct Client(BufReader<TcpStream>);

impl Client {
    fn new(address: SocketAddr) -> Self {
        Self(BufReader::new(connect(address)))
    }

    /// Asserts that the next line of the reply contains `expected`.
    fn expect(&mut self, request: &str, expected: &str) {
        self.0.get_mut().write_all(format!("{request}\r\n").as_bytes()).unwrap();
        let mut reply = String::new();
        self.0.read_line(&mut reply).unwrap();
        assert!(reply.contains(expected), "{request:.200}: expected {expected:?}, got {reply:?}");
    }

    fn eval(&mut self, script: &str, expected: &str) {
        self.expect(&format!("EVAL {script:?} 0"), expected);
    }
}

#[test]
fn redis_rejects_bad_framing() {
    let address = simulated("redis", 0);
    for (request, error) in [
        (&*"*1\r\n".repeat(5000), "expected '$', got '*'"),
        ("*1\r\n$9999999999999", "invalid bulk length"),
        ("*1\r\n$-5", "invalid bulk length"),
        ("*2147483647", "invalid multibulk length"),
        ("GET \"k", "unbalanced quotes"),
        (&"x".repeat(1 << 16), "too big inline request"),
    ] {
        Client::new(address).expect(request, &format!("-ERR Protocol error: {error}"));
    }
    Client::new(address).expect("APPEND k \"a b\"", ":3");
}

#[test]
fn redis_keeps_the_connection_after_a_refusal() {
    let mut client = Client::new(simulated("redis", 0));
    client.expect("SADD set a", ":1");
    client.expect("SRANDMEMBER set -1099511627776", "more than 1000000 items");
    client.expect("SETRANGE long 1000000 x", ":1000001");
    client.expect("LCS long long", "Insufficient memory");
    client.expect("PFADD a b", "unknown command 'PFADD'");
    client.expect("CONFIG SET requirepass secret", "does not know CONFIG SET requirepass");
    client.expect("PING", "+PONG");
}

#[test]
fn scripts_cannot_catch_their_limits() {
    let mut client = Client::new(simulated("redis", 0));
    // Uses up most steps cheaply.
    let setup = "local s = ('x'):rep(1e6) for i = 1, 199 do cmsgpack.pack(s) end \
                 local function spin() while true do end end \
                 local t = {} for i = 1, 9 do t[i] = t end";
    for script in [
        "while true do pcall(spin) end",
        "while true do xpcall(spin, spin) end",
        "while true do coroutine.resume(coroutine.create(spin)) end",
        "while true do load(spin) end",
        "while true do redis.pcall('PING') end",
        "return t",
        "return cmsgpack.pack(t)",
    ] {
        client.eval(&format!("{setup} {script}"), "more than 200000000 steps");
    }
    let grow = "local s = 'x' while true do s = s .. s end";
    client.eval(grow, "256 MiB");
    client.eval(&format!("while true do pcall(function() {grow} end) end"), "256 MiB");
    client.eval("cmsgpack.unpack(string.char(0x91):rep(1e5))", "nested more than 200");
    client.eval("cjson.decode(('['):rep(500) .. (']'):rep(500))", "recursion limit");
    client.eval("('a'):rep(1e6):find(('a?'):rep(1e6))", "4096 bytes");
    client.eval("for i = 1, 9000 do redis.call('RPUSH', 'l', i) end return #redis.call('LRANGE', 'l', 0, -1)", ":9000");
}

#[test]
fn scripts_leave_nothing_behind() {
    let mut client = Client::new(simulated("redis", 0));
    for script in [
        "loadstring('left = 7')()",
        "getfenv(0).left = 7",
        "getfenv(pcall).left = 7",
        "setfenv(0, {})",
        "getmetatable('').__index.left = 7",
        "coroutine.left = 7",
        "table.insert(redis, 7)",
    ] {
        client.eval(script, "readonly table");
    }
    client.eval("return left", "nonexistent global");
    client.eval("return loadstring('return 7')()", ":7");
    client.eval("return loadstring(string.dump(function() end)) == nil", ":1");
}

#[test]
fn memcached_keeps_the_connection_after_a_refusal() {
    let mut client = Client::new(simulated("memcached", 0));
    for length in ["-1", "99999999999", "18446744073709551615"] {
        client.expect(&format!("set k 0 0 {length}"), "CLIENT_ERROR bad command line format");
    }
    // The error does not wait for the data.
    client.expect("set k 0 0 2000000", "SERVER_ERROR object too large for cache");
    client.expect(&format!("{}\r\nget k", "x".repeat(2_000_000)), "END");
    client.expect(&format!("set k 0 0 200000\r\n{}", "/x".repeat(100_000)), "STORED");
    client.expect("nonsense", "ERROR");
    client.expect("mg k t", "SERVER_ERROR the simulated memcached does not know the flag t of mg");
    client.expect("set k 0 0 1\r\n1", "STORED");
    client.expect("incr k 9223372036854775807", "SERVER_ERROR");
    client.expect("incr k 1", "2");
}

#[tokio::test]
async fn zookeeper_keeps_the_session_after_a_refusal() {
    let (exists, set_data, create_ttl) = (3, 5, 21);
    let (no_node, unimplemented) = (-101, -6);
    let mut zk = Session::open(&simulated("zookeeper", 0).to_string()).await.unwrap();
    let deep = "/a".repeat(100_000);
    let data = [sized(deep.as_bytes()), vec![255; 4]].concat();
    assert_eq!(zk.call(set_data, &deep, &data).await.unwrap(), no_node);
    assert_eq!(zk.call(create_ttl, "/a", &[]).await.unwrap(), unimplemented);
    assert_eq!(zk.call(exists, &"/n-0000000001".repeat(5), &[0]).await.unwrap(), unimplemented);
    assert_eq!(zk.call(exists, "/zookeeper", &[0]).await.unwrap(), 0);
}
