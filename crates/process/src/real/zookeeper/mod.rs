//! A standalone ZooKeeper, whose sessions last a day. Its clients are told the timeout that they would get elsewhere.

pub mod calls;
pub mod sessions;

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use overtake_host::framing::zookeeper::{self as framing, EVENT_XID, Reader, Session, Stat, framed, op, opcode, xid};
use overtake_sim::stores::server::Kind;
use overtake_sim::world::View;

use super::Result;
use super::data::{Entry, list, masked, quoted, set};
use super::kind::{Address, Clock, RealKind};
use super::link::Link;
use super::protocol::{Expect, Expected, Protocol, Request};

const SCRIPT: &str = "zkServer.sh";
/// Debian's package has no script on PATH.
const JARS: [&str; 3] =
    ["/usr/share/java/zookeeper.jar", "/usr/share/java/servlet-api.jar", "/usr/share/java/slf4j-simple.jar"];
/// Empty containers stay until a step sweeps them.
const JAVA_OPTIONS: &str = "-XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dznode.container.checkIntervalMs=2000000000";
const SETTINGS: &str = "clientPortAddress=127.0.0.1\nadmin.enableServer=false\nmaxClientCnxns=0\nforceSync=no\n\
                        preAllocSize=64\nminSessionTimeout=86400000\nmaxSessionTimeout=86400000\n";

pub struct ZooKeeper;

/// The one real server, which stands for the whole ensemble.
pub const ADDRESS: Address = Address { kind: &ZooKeeper, index: 0 };

/// The names of children, without the server's own node.
fn names<'a>(body: &mut Reader<'a>) -> Vec<&'a [u8]> {
    (0..body.int()).map(|_| body.buffer()).filter(|name| *name != b"zookeeper").collect()
}

/// The number of children is left out, because a reply lists them where it matters.
fn describe_stat(Stat { version, is_ephemeral }: Stat) -> String {
    format!("(version {version}{})", if is_ephemeral { ", ephemeral" } else { "" })
}

fn describe_result(body: &mut Reader<'_>, op: i32) -> String {
    match op {
        op::CREATE | op::SYNC => masked(body.buffer()),
        op::CREATE_2 | op::CREATE_CONTAINER | op::CREATE_TTL => {
            format!("{} {}", masked(body.buffer()), describe_stat(body.stat()))
        }
        op::EXISTS | op::SET_DATA => describe_stat(body.stat()),
        op::GET_DATA => format!("{} {}", quoted(body.buffer()), describe_stat(body.stat())),
        op::GET_CHILDREN | op::GET_CHILDREN_2 => set(names(body).into_iter().map(masked)),
        op::ERROR => format!("the error {}", body.int()),
        op::MULTI => list(std::iter::from_fn(|| {
            let op = body.member()?;
            let result = describe_result(body, op);
            // Whether a creation has a stat depends on the version.
            Some(result.split(" (version").next().filter(|_| op != op::SET_DATA).unwrap_or(&result).to_owned())
        })),
        _ => "done".into(),
    }
}

fn ask(admin: &mut Link, op: i32, body: &[&[u8]]) -> Result<Vec<u8>> {
    admin.ask(&framing::request(1, op, &body.concat()))
}

/// Whether a request after the handshake only reads.
fn is_read(request: &Request) -> bool {
    [op::EXISTS, op::GET_DATA, op::GET_CHILDREN, op::GET_CHILDREN_2].contains(&opcode(&request.bytes))
}

/// Moves a session to a new connection, so that the server closes its old one. Returns whether it is alive.
fn attach(session: &Session, link: &mut Link) -> Result<bool> {
    Ok(link.ask_all(&session.handshake())?.pop().as_deref().and_then(Session::granted).is_some())
}

/// Ends a session, if it is alive, over a new connection.
fn close(session: &Session, mut link: Link) -> Result<()> {
    if attach(session, &mut link)? {
        ask(&mut link, op::CLOSE_SESSION, &[])?;
    }
    Ok(())
}

fn entry(path: &[u8], value: String) -> Entry {
    Entry { name: format!("the node {}", masked(path)), value, handle: vec![path.into()] }
}

impl Protocol for ZooKeeper {
    fn request_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::request_len(bytes)
    }

    fn reply_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::reply_len(bytes)
    }

    fn expect(&self, _: &[u8]) -> Expect {
        Expect::Reply
    }

    fn is_aside(&self, request: &[u8], is_first: bool) -> bool {
        !is_first && (xid(request) < EVENT_XID || framing::path(request) == b"/zookeeper/config")
    }

    fn answers(&self, request: &Request, reply: &[u8]) -> bool {
        xid(&request.bytes) == xid(reply)
    }

    fn is_pushed(&self, reply: &[u8]) -> bool {
        xid(reply) == EVENT_XID
    }

    fn lane(&self, reply: &[u8]) -> i32 {
        xid(reply).min(EVENT_XID)
    }

    fn describe(&self, request: Option<&Request>, reply: &[u8]) -> String {
        let (error, mut body) = (framing::error_code(reply), Reader::body(reply));
        match request {
            _ if self.is_pushed(reply) => {
                let (kind, _state, path) = (body.int(), body.int(), body.buffer());
                format!("an event of type {kind} on {}", masked(path))
            }
            None => "a reply".into(),
            Some(request) if request.is_first && Session::granted(reply).is_some() => "a session".into(),
            Some(request) if request.is_first => "the session has expired".into(),
            Some(request) if request.is_aside => "something about the connection".into(),
            // Some versions also report the failure of a multi in the header.
            Some(request) if error == 0 || !body.is_empty() => describe_result(&mut body, opcode(&request.bytes)),
            Some(_) => format!("the error {error}"),
        }
    }

    fn disguise(&self, request: &Request, mut reply: Vec<u8>, _: &Expected) -> Vec<u8> {
        if request.is_first {
            framing::renegotiate_timeout(&request.bytes, &mut reply);
        }
        reply
    }
}

impl RealKind for ZooKeeper {
    fn simulated(&self) -> &'static Kind {
        &overtake_sim::zookeeper::KIND
    }

    fn clock(&self) -> Clock {
        Clock::Real
    }

    fn command(&self, directory: &Path, port: u16) -> Result<Command> {
        let config = directory.join("zoo.cfg");
        std::fs::write(&config, format!("dataDir={}\nclientPort={port}\n{SETTINGS}", directory.display()))?;
        let path = std::env::var_os("PATH").unwrap_or_default();
        let has_script = std::env::split_paths(&path).any(|directory| directory.join(SCRIPT).is_file());
        let jars = JARS.join(":");
        let (program, arguments) = match has_script || !Path::new(JARS[0]).exists() {
            true => (SCRIPT, &["start-foreground"][..]),
            false => ("java", &["-cp", &jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain"][..]),
        };
        let mut command = Command::new(program);
        command.args(arguments).arg(config).env("JAVA_TOOL_OPTIONS", JAVA_OPTIONS).env_remove("CLASSPATH");
        // By default the script opens a port for JMX on all interfaces.
        command.env("JMXDISABLE", "true").env("ZOO_LOG_DIR", directory);
        Ok(command)
    }

    fn prepare(&self, admin: &mut Link) -> Result<Option<String>> {
        let (mut stream, mut status) = (TcpStream::connect((Ipv4Addr::LOCALHOST, admin.port))?, String::new());
        // A server that is still starting may leave this connection open.
        stream.set_read_timeout(Some(Duration::from_secs(1)))?;
        let _ = stream.write_all(b"srvr").and_then(|()| stream.read_to_string(&mut status));
        let Some(version) = status.strip_prefix("Zookeeper version: ") else { return Ok(None) };
        attach(&Session::default(), admin)?;
        Ok(version.split(['-', ',']).next().map(String::from))
    }

    fn simulated_data(&self, view: &View<'_>, _: u8) -> Vec<Entry> {
        let nodes = view.zookeeper().nodes().filter(|(path, _)| path.full() != "/");
        let entries = nodes.map(|(path, stat)| {
            let data = view.zookeeper().data(path).flatten().map(|data| data.to_bytes()).unwrap_or_default();
            let stat = Stat { version: stat.version, is_ephemeral: stat.owner.is_some() };
            entry(&path.to_bytes(), format!("{} {}", quoted(&data), describe_stat(stat)))
        });
        entries.collect()
    }

    fn real_data(&self, admin: &mut Link) -> Result<Vec<Entry>> {
        let (mut entries, mut parents) = (Vec::new(), vec![b"/".to_vec()]);
        while let Some(parent) = parents.pop() {
            for name in names(&mut Reader::body(&ask(admin, op::GET_CHILDREN, &[&framed(&parent), &[0]])?)) {
                let path = [parent.strip_suffix(b"/").unwrap_or(&parent), b"/", name].concat();
                let reply = ask(admin, op::GET_DATA, &[&framed(&path), &[0]])?;
                entries.push(entry(&path, describe_result(&mut Reader::body(&reply), op::GET_DATA)));
                parents.push(path);
            }
        }
        Ok(entries)
    }

    fn remove(&self, admin: &mut Link, entry: &Entry, _: bool) -> Result<()> {
        const ANY_VERSION: i32 = -1;
        ask(admin, op::DELETE, &[&framed(&entry.handle[0]), &ANY_VERSION.to_be_bytes()]).map(drop)
    }
}
