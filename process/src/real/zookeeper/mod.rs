//! A standalone ZooKeeper, whose sessions last a day. Its clients are told the timeout that they would get elsewhere.

pub mod calls;
pub mod sessions;

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use overtake_sim::stores::server::Endpoint;
use overtake_sim::world::View;

use super::Result;
use super::data::{Entry, list, masked, quoted, set};
use super::link::Link;
use super::protocol::{Clock, Expect, Protocol, Request};

const SCRIPT: &str = "zkServer.sh";
/// Debian's package has no script on PATH.
const JARS: [&str; 3] =
    ["/usr/share/java/zookeeper.jar", "/usr/share/java/servlet-api.jar", "/usr/share/java/slf4j-simple.jar"];
/// Empty containers stay until a step sweeps them.
const JAVA_OPTIONS: &str = "-XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dznode.container.checkIntervalMs=2000000000";
const SETTINGS: &str = "clientPortAddress=127.0.0.1\nadmin.enableServer=false\nmaxClientCnxns=0\nforceSync=no\n\
                        preAllocSize=64\nminSessionTimeout=86400000\nmaxSessionTimeout=86400000\n";

/// The xid of a watch event. Lower ones are those of pings and the like.
const EVENT: i32 = -1;

mod op {
    pub const CREATE: i32 = 1;
    pub const DELETE: i32 = 2;
    pub const EXISTS: i32 = 3;
    pub const GET_DATA: i32 = 4;
    pub const SET_DATA: i32 = 5;
    pub const GET_CHILDREN: i32 = 8;
    pub const SYNC: i32 = 9;
    pub const GET_CHILDREN2: i32 = 12;
    pub const MULTI: i32 = 14;
    pub const CREATE2: i32 = 15;
    pub const CREATE_CONTAINER: i32 = 19;
    pub const CREATE_TTL: i32 = 21;
    pub const CLOSE_SESSION: i32 = -11;
    pub const ERROR: i32 = -1;
}

pub struct ZooKeeper;

/// Reads the fields of a frame. Those beyond its end are zero.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    /// Starts after the length and so many further bytes.
    fn at(frame: &'a [u8], offset: usize) -> Self {
        Self(frame.get(4 + offset..).unwrap_or_default())
    }

    /// Starts after the xid, the zxid and the error code of a reply.
    fn body(reply: &'a [u8]) -> Self {
        Self::at(reply, 16)
    }

    fn take<const N: usize>(&mut self) -> [u8; N] {
        self.0.split_off(..N.min(self.0.len())).and_then(|bytes| bytes.try_into().ok()).unwrap_or([0; N])
    }

    fn int(&mut self) -> i32 {
        i32::from_be_bytes(self.take())
    }

    fn buffer(&mut self) -> &'a [u8] {
        let len = usize::try_from(self.int()).unwrap_or(0);
        self.0.split_off(..len).unwrap_or_default()
    }

    /// The names of children, without the server's own node.
    fn names(&mut self) -> Vec<&'a [u8]> {
        (0..self.int()).map(|_| self.buffer()).filter(|name| *name != b"zookeeper").collect()
    }

    /// The version, and whether the node is ephemeral. A reply has the number of children where it matters.
    fn stat(&mut self) -> String {
        let (_zxids_and_times, version, _other_versions) = (self.take::<32>(), self.int(), self.take::<8>());
        let (owner, _sizes_and_zxid) = (self.take::<8>(), self.take::<16>());
        describe_stat(version, owner != [0; 8])
    }

    fn result(&mut self, op: i32) -> String {
        match op {
            op::CREATE | op::SYNC => masked(self.buffer()),
            op::CREATE2 | op::CREATE_CONTAINER | op::CREATE_TTL => format!("{} {}", masked(self.buffer()), self.stat()),
            op::EXISTS | op::SET_DATA => self.stat(),
            op::GET_DATA => format!("{} {}", quoted(self.buffer()), self.stat()),
            op::GET_CHILDREN | op::GET_CHILDREN2 => set(self.names().into_iter().map(masked)),
            op::ERROR => format!("the error {}", self.int()),
            op::MULTI => list(std::iter::from_fn(|| {
                let (op, [is_done], _error) = (self.int(), self.take(), self.int());
                let result = (is_done == 0 && op != 0).then(|| self.result(op))?;
                // Whether a creation has a stat depends on the version.
                Some(result.split(" (version").next().filter(|_| op != op::SET_DATA).unwrap_or(&result).to_owned())
            })),
            _ => "done".into(),
        }
    }
}

fn describe_stat(version: i32, is_ephemeral: bool) -> String {
    format!("(version {version}{})", if is_ephemeral { ", ephemeral" } else { "" })
}

/// A handshake has its protocol version there, which is 0.
fn xid(frame: &[u8]) -> i32 {
    Reader::at(frame, 0).int()
}

fn opcode(request: &[u8]) -> i32 {
    Reader::at(request, 4).int()
}

fn with_len(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as i32).to_be_bytes(), bytes].concat()
}

fn ask(admin: &mut Link, op: i32, body: &[&[u8]]) -> Result<Vec<u8>> {
    admin.ask(&with_len(&[&1_i32.to_be_bytes()[..], &op.to_be_bytes(), &body.concat()].concat()))
}

/// Whether a request after the handshake only reads.
pub fn is_read(request: &Request) -> bool {
    [op::EXISTS, op::GET_DATA, op::GET_CHILDREN, op::GET_CHILDREN2].contains(&opcode(&request.bytes))
}

/// The id and the password of a session.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Session([u8; 8], [u8; 16]);

impl Session {
    fn read(mut reader: Reader<'_>) -> Option<Self> {
        Some(Self(reader.take(), reader.buffer().try_into().ok()?)).filter(|session| session.0 != [0; 8])
    }

    /// The session that the reply to a handshake grants.
    pub fn granted(reply: &[u8]) -> Option<Self> {
        Self::read(Reader::at(reply, 8))
    }

    /// The session that a handshake wants to resume.
    pub fn wanted(request: &[u8]) -> Option<Self> {
        Self::read(Reader::at(request, 16))
    }

    /// Moves the session to a new connection, so that the server closes its old one. Returns whether it is alive.
    pub fn attach(&self, link: &mut Link) -> Result<bool> {
        let handshake = [&[0; 12][..], &i32::MAX.to_be_bytes(), &self.0, &with_len(&self.1), &[0]].concat();
        Ok(link.ask_all(&with_len(&handshake))?.pop().as_deref().and_then(Self::granted).is_some())
    }

    /// Ends the session, if it is alive, over a new connection.
    pub fn close(&self, mut link: Link) -> Result<()> {
        if self.attach(&mut link)? {
            ask(&mut link, op::CLOSE_SESSION, &[])?;
        }
        Ok(())
    }
}

fn entry(path: &[u8], value: String) -> Entry {
    Entry { name: format!("the node {}", masked(path)), value, handle: vec![path.into()] }
}

impl Protocol for ZooKeeper {
    fn name(&self) -> &'static str {
        "ZooKeeper"
    }

    fn endpoint(&self) -> &'static Endpoint {
        overtake_sim::zookeeper::KIND.endpoint()
    }

    fn request_len(&self, bytes: &[u8]) -> Option<usize> {
        Some(4 + u32::from_be_bytes(*bytes.first_chunk()?) as usize).filter(|len| *len <= bytes.len())
    }

    fn reply_len(&self, bytes: &[u8]) -> Option<usize> {
        self.request_len(bytes)
    }

    fn expect(&self, _: &[u8]) -> Expect {
        Expect::Reply
    }

    fn is_aside(&self, request: &[u8], is_first: bool) -> bool {
        !is_first && (xid(request) < EVENT || Reader::at(request, 8).buffer() == b"/zookeeper/config")
    }

    fn answers(&self, request: &Request, reply: &[u8]) -> bool {
        xid(&request.bytes) == xid(reply)
    }

    fn is_pushed(&self, reply: &[u8]) -> bool {
        xid(reply) == EVENT
    }

    fn lane(&self, reply: &[u8]) -> i32 {
        xid(reply).min(EVENT)
    }

    fn describe(&self, request: Option<&Request>, reply: &[u8]) -> String {
        let (error, mut body) = (Reader::at(reply, 12).int(), Reader::body(reply));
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
            Some(request) if error == 0 || !body.0.is_empty() => body.result(opcode(&request.bytes)),
            Some(_) => format!("the error {error}"),
        }
    }

    fn disguise(&self, request: &Request, mut reply: Vec<u8>, _: u16) -> Vec<u8> {
        if request.is_first && Session::granted(&reply).is_some() {
            // The bounds of a server with the usual ticks of 2 s.
            let timeout = Reader::at(&request.bytes, 12).int().clamp(4_000, 40_000);
            reply[8..12].copy_from_slice(&timeout.to_be_bytes());
        }
        reply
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
        Session::default().attach(admin)?;
        Ok(version.split(['-', ',']).next().map(String::from))
    }

    fn simulated_data(&self, view: &View<'_>, _: u8) -> Vec<Entry> {
        let nodes = view.zookeeper().nodes().filter(|(path, _)| path.full() != "/");
        let entries = nodes.map(|(path, stat)| {
            let data = view.zookeeper().data(path).flatten().map(|data| data.to_bytes()).unwrap_or_default();
            entry(&path.to_bytes(), format!("{} {}", quoted(&data), describe_stat(stat.version, stat.owner.is_some())))
        });
        entries.collect()
    }

    fn real_data(&self, admin: &mut Link) -> Result<Vec<Entry>> {
        let (mut entries, mut parents) = (Vec::new(), vec![b"/".to_vec()]);
        while let Some(parent) = parents.pop() {
            for name in Reader::body(&ask(admin, op::GET_CHILDREN, &[&with_len(&parent), &[0]])?).names() {
                let path = [parent.strip_suffix(b"/").unwrap_or(&parent), b"/", name].concat();
                let reply = ask(admin, op::GET_DATA, &[&with_len(&path), &[0]])?;
                entries.push(entry(&path, Reader::body(&reply).result(op::GET_DATA)));
                parents.push(path);
            }
        }
        Ok(entries)
    }

    fn remove(&self, admin: &mut Link, entry: &Entry, _: bool) -> Result<()> {
        const ANY_VERSION: i32 = -1;
        ask(admin, op::DELETE, &[&with_len(&entry.handle[0]), &ANY_VERSION.to_be_bytes()]).map(drop)
    }
}
