//! The simulated ZooKeeper beside a real one: the same random requests of three clients, the same answers, Stats, zxids and events.
//!
//! Not compared: times, and the order of children and of the nodes of a session that ends, which a real server keeps in hash sets.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::time::Duration;

use bytes::{Buf, BufMut};
use overtake_sim::time::Rng;

use super::real::{Real, compare, connect, simulated};

const OPERATIONS: [(&str, i32); 19] = [
    ("create", 1),
    ("delete", 2),
    ("exists", 3),
    ("getData", 4),
    ("setData", 5),
    ("getChildren", 8),
    ("sync", 9),
    ("getChildren2", 12),
    ("check", 13),
    ("multi", 14),
    ("create2", 15),
    ("checkWatches", 17),
    ("removeWatches", 18),
    ("createContainer", 19),
    ("multiRead", 22),
    ("getEphemerals", 103),
    ("setWatches2", 105),
    ("addWatch", 106),
    ("closeSession", -11),
];

/// A request: its bytes, and what a person reads.
struct Record {
    operation: &'static str,
    bytes: Vec<u8>,
    told: String,
}

impl Record {
    fn new(operation: &'static str) -> Self {
        Self { operation, bytes: Vec::new(), told: operation.to_owned() }
    }

    fn code(&self) -> i32 {
        OPERATIONS.iter().find(|(name, _)| *name == self.operation).expect("a known operation").1
    }

    fn number(mut self, number: i32) -> Self {
        self.told += &format!(" {number}");
        self.bytes.put_i32(number);
        self
    }

    fn flag(mut self, flag: bool) -> Self {
        self.told += if flag { " and watch" } else { "" };
        self.bytes.put_u8(flag.into());
        self
    }

    fn text<'a>(mut self, text: impl Into<Option<&'a str>>) -> Self {
        let text = text.into();
        self.told += &text.map_or(" null".to_owned(), |text| format!(" {text:?}"));
        self.bytes.put_i32(text.map_or(-1, |text| text.len() as i32));
        self.bytes.put_slice(text.unwrap_or_default().as_bytes());
        self
    }

    /// Everybody may do what these bits say.
    fn rights(mut self, bits: i32) -> Self {
        self.bytes.put_i32(1);
        self.number(bits).text("world").text("anyone")
    }

    fn multi(operation: &'static str, members: impl Iterator<Item = Self>) -> Self {
        let mut multi = members.fold(Self::new(operation), |multi, member| multi.member(&member));
        multi.bytes.put_slice(&[255, 255, 255, 255, 1, 255, 255, 255, 255]);
        multi
    }

    fn member(mut self, member: &Self) -> Self {
        self.told += &format!("; {}", member.told);
        self.bytes.put_i32(member.code());
        self.bytes.put_slice(&[0, 255, 255, 255, 255]);
        self.bytes.put_slice(&member.bytes);
        self
    }
}

struct Draw {
    rng: Rng,
    /// A node of this sequence alone.
    root: String,
}

impl Draw {
    fn path(&mut self) -> String {
        let names = ["/a", "/b", "/n-0000000000", "/n-0000000001", "/a/a", "/a/n-0000000000", "/b/b", "/a/a/a"];
        let odd = ["", "/", "/a/", "//a", "/./a", "/a/..", "/\u{1f}", "/é", "/n-2147483648"];
        let name = if self.rng.chance(0.05) { self.rng.pick(&odd) } else { self.rng.pick(&names) };
        if self.rng.chance(0.01) { name.into() } else { self.root.clone() + name }
    }

    fn version(&mut self) -> i32 {
        self.rng.pick(&[-1, -1, -1, 0, 0, 1, 2, i32::MAX])
    }

    fn create(&mut self, operation: &'static str) -> Record {
        let mode = if operation == "createContainer" { 4 } else { self.rng.pick(&[0, 0, 1, 2, 3, 3]) };
        let path = match mode {
            2 | 3 => self.root.clone() + self.rng.pick(&["/n-", "/n-", "/", "/m", "/a/n-", "/b/"]),
            _ => self.path(),
        };
        let (data, rights) = (
            self.rng.pick(&[None, Some(""), Some("1"), Some("two")]),
            self.rng.pick(&[31, 31, 31, 31, 31, 31, 29, 27, 23]),
        );
        Record::new(operation).text(&*path).text(data).rights(rights).number(mode)
    }

    fn write(&mut self, more: &[&'static str]) -> Record {
        let operation = self.rng.pick(&[&["create", "create", "create", "delete", "delete", "setData"], more].concat());
        if operation.starts_with("create") {
            return self.create(operation);
        }
        let record = Record::new(operation).text(&*self.path());
        let record = if operation == "setData" { record.text(self.rng.pick(&[None, Some("3")])) } else { record };
        record.number(self.version())
    }

    fn request(&mut self) -> Record {
        let watches = self.rng.chance(0.5);
        match self.rng.below(26) {
            0..9 => self.write(&["create2", "createContainer"]),
            9 | 10 => {
                let members = (0..self.rng.below(4)).map(|_| self.write(&["check"]));
                Record::multi("multi", members)
            }
            11 | 12 => Record::new("addWatch").text(&*self.path()).number(self.rng.pick(&[0, 1])),
            13 => Record::new("removeWatches").text(&*self.path()).number(self.rng.pick(&[1, 2, 3])),
            14 => Record::new("getEphemerals").text(&*self.path()),
            15 => {
                let reads = ["getData", "getChildren"].map(|read| Record::new(read).text(&*self.path()).flag(watches));
                Record::multi("multiRead", reads.into_iter())
            }
            16 => Record::new("sync").text(&*self.path()),
            _ => {
                let operation = self.rng.pick(&["exists", "getData", "getChildren", "getChildren2"]);
                Record::new(operation).text(&*self.path()).flag(watches)
            }
        }
    }

    /// What a library tells that comes back: the last transaction that it has heard of, and what it watches.
    fn watches(&mut self, zxid: i64) -> Record {
        let mut record = Record::new("setWatches2");
        let zxid = (zxid - self.rng.pick(&[0, 0, 1, 3])).max(0);
        record.told += &format!(" since {zxid}");
        record.bytes.put_i64(zxid);
        for _table in ["data", "exist", "child", "persistent", "recursive"] {
            let paths: Vec<String> = (0..self.rng.below(3)).map(|_| self.path()).collect();
            record = paths.iter().fold(record.number(paths.len() as i32), |record, path| record.text(&**path));
        }
        record
    }
}

struct Client {
    stream: TcpStream,
    session: i64,
    password: Vec<u8>,
    zxid: i64,
    /// A session has ended since it was last answered.
    unordered: bool,
}

/// One of the two servers, with its clients.
struct Side {
    address: SocketAddr,
    clients: Vec<Client>,
    /// All that were ever opened.
    sessions: Vec<i64>,
}

fn text(r: &mut &[u8]) -> String {
    let Ok(length) = usize::try_from(r.get_i32()) else { return "null".into() };
    format!("{:?}", String::from_utf8_lossy(&r.copy_to_bytes(length)))
}

fn names(r: &mut &[u8]) -> String {
    let mut names: Vec<String> = (0..r.get_i32()).map(|_| text(r)).collect();
    names.sort();
    names.join(" ")
}

fn send(stream: &mut TcpStream, record: &[u8]) {
    let length = (record.len() as i32).to_be_bytes();
    stream.write_all(&[&length, record].concat()).expect("the server listens");
}

fn receive(stream: &mut TcpStream) -> std::io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut record = vec![0; i32::from_be_bytes(length) as usize];
    stream.read_exact(&mut record)?;
    Ok(record)
}

impl Side {
    fn new(address: SocketAddr) -> Self {
        Self { address, clients: Vec::new(), sessions: Vec::new() }
    }

    /// Connects, with the session that a client had or for a new one.
    fn greet(&mut self, session: i64, password: &[u8], zxid: i64) -> Client {
        let mut stream = connect(self.address);
        let mut hello = Vec::new();
        hello.put_i32(0);
        hello.put_i64(zxid);
        hello.put_i32(30_000);
        hello.put_i64(session);
        hello.put_i32(password.len() as i32);
        hello.put_slice(password);
        hello.put_u8(0);
        send(&mut stream, &hello);
        let answer = receive(&mut stream).expect("the server greets");
        let mut r = &answer[8..];
        let session = r.get_i64();
        if !self.sessions.contains(&session) {
            self.sessions.push(session);
        }
        Client { stream, session, password: r[4..20].to_vec(), zxid, unordered: false }
    }

    fn ask(&mut self, at: usize, record: &Record) {
        let mut request = Vec::new();
        request.put_i32(if record.operation == "setWatches2" { -8 } else { 1 });
        request.put_i32(record.code());
        request.put_slice(&record.bytes);
        send(&mut self.clients[at].stream, &request);
    }

    /// The events that have come, and the answer.
    fn answer(&mut self, at: usize, record: &Record) -> String {
        let (client, mut events) = (&mut self.clients[at], Vec::new());
        loop {
            let Ok(answer) = receive(&mut client.stream) else { return "closes the connection".into() };
            let mut r = &answer[..];
            let (xid, zxid, error) = (r.get_i32(), r.get_i64(), r.get_i32());
            if xid == -1 {
                events.push(format!("event {} {} {}; ", r.get_i32(), r.get_i32(), text(&mut r)));
                continue;
            }
            client.zxid = zxid;
            if std::mem::take(&mut client.unordered) {
                events.sort();
            }
            let body = if error == 0 { self.body(record.operation, &mut r) } else { String::new() };
            return format!("{}{xid} at {zxid}: {error} {body} {r:?}", events.concat());
        }
    }

    fn body(&self, operation: &str, r: &mut &[u8]) -> String {
        match operation {
            "create" | "sync" => text(r),
            "exists" | "setData" => self.stat(r),
            "create2" | "createContainer" | "getData" => text(r) + &self.stat(r),
            "getChildren" | "getEphemerals" => names(r),
            "getChildren2" => names(r) + &self.stat(r),
            "multi" | "multiRead" => {
                let mut all = String::new();
                loop {
                    let (code, is_end, error) = (r.get_i32(), r.get_u8() == 1, r.get_i32());
                    let result = match code {
                        _ if is_end => return all,
                        -1 => r.get_i32().to_string(),
                        1 => text(r),
                        4 => self.body("getData", r),
                        5 => self.stat(r),
                        8 => names(r),
                        _ => String::new(),
                    };
                    all += &format!("{code} {error} {result}; ");
                }
            }
            _ => String::new(),
        }
    }

    fn stat(&self, r: &mut &[u8]) -> String {
        let zxids = (r.get_i64(), r.get_i64());
        r.advance(16);
        let (versions, owner) = ([r.get_i32(), r.get_i32(), r.get_i32()], r.get_i64());
        let owner = self.sessions.iter().position(|session| *session == owner);
        format!(" {zxids:?} {versions:?} {owner:?} {} {} {}", r.get_i32(), r.get_i32(), r.get_i64())
    }
}

/// Asks both the same.
fn both(sides: &mut [Side; 2], at: usize, record: &Record, story: &mut Vec<String>) -> Result<(), String> {
    sides.iter_mut().for_each(|side| side.ask(at, record));
    let [real, simulated] = sides.each_mut().map(|side| side.answer(at, record));
    if real != simulated {
        let (story, told) = (story.join("\n"), &record.told);
        return Err(format!("{story}\n\n{at}: {told}\nreal      {real}\nsimulated {simulated}"));
    }
    story.push(format!("{at}: {}\n    {real}", record.told));
    Ok(())
}

fn sequence(sides: &mut [Side; 2], seed: u64) -> Result<(), String> {
    let (mut draw, mut story) = (Draw { rng: Rng::new(seed), root: format!("/t{seed}") }, vec![format!("seed {seed}")]);
    for side in &mut *sides {
        side.clients = (0..3).map(|_| side.greet(0, &[0; 16], 0)).collect();
    }
    for name in ["", "/a", "/b"] {
        let path = draw.root.clone() + name;
        both(sides, 0, &Record::new("create").text(&*path).text(None).rights(31).number(0), &mut story)?;
    }
    for _ in 0..LENGTH {
        let at = draw.rng.below(3) as usize;
        match draw.rng.below(50) {
            0 => {
                end(sides, at, &mut story)?;
                for side in &mut *sides {
                    side.clients[at] = side.greet(0, &[0; 16], 0);
                }
            }
            1 | 2 => {
                for side in &mut *sides {
                    let Client { session, password, zxid, .. } = &side.clients[at];
                    side.clients[at] = side.greet(*session, &password.clone(), *zxid);
                }
                let watches = draw.watches(sides[0].clients[at].zxid);
                both(sides, at, &watches, &mut story)?;
            }
            _ => both(sides, at, &draw.request(), &mut story)?,
        }
    }
    (0..3).try_for_each(|at| end(sides, at, &mut story))
}

fn end(sides: &mut [Side; 2], at: usize, story: &mut Vec<String>) -> Result<(), String> {
    sides.iter_mut().flat_map(|side| &mut side.clients).for_each(|client| client.unordered = true);
    both(sides, at, &Record::new("closeSession"), story)
}

/// Requests in a sequence.
const LENGTH: usize = 100;
/// Sequences before both servers are new: each of them deletes its empty containers once a minute.
const SEQUENCES: u64 = 15;

/// Nothing where there is no ZooKeeper 3.8.
fn start(seed: u64) -> Option<(Real, [Side; 2])> {
    let jars = ["zookeeper", "servlet-api", "slf4j-simple"].map(|jar| format!("/usr/share/java/{jar}.jar"));
    if !std::path::Path::new(&jars[0]).exists() {
        return None;
    }
    let real = Real::start(|port, folder| {
        let settings = format!(
            "dataDir={}\nclientPort={port}\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\nadmin.enableServer=false\nforceSync=no\n",
            folder.display()
        );
        std::fs::write(folder.join("zoo.cfg"), settings).expect("a file");
        let mut java = Command::new("java");
        java.args(["-cp", &jars.join(":"), "org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg"]);
        java
    })?;
    let mut about = String::new();
    while !about.contains("Mode: ") {
        about.clear();
        let mut stream = connect(real.address);
        // It does not answer, or not with all of it, while it starts.
        stream.set_read_timeout(Some(Duration::from_millis(200))).expect("a socket");
        let _ = stream.write_all(b"srvr").and_then(|()| stream.read_to_string(&mut about));
    }
    let sides = [real.address, simulated("zookeeper", seed)].map(Side::new);
    about.contains("version: 3.8").then_some((real, sides))
}

#[test]
#[ignore = "needs ZooKeeper 3.8"]
fn the_simulated_server_answers_as_a_real_one() {
    let mut servers = start(0);
    assert!(servers.is_some(), "ZooKeeper 3.8 is not installed");
    compare("ZOOKEEPER", 3_000, LENGTH, |seed| {
        let (real, mut sides) = servers.take().or_else(|| start(seed)).expect("it has started before");
        sequence(&mut sides, seed)?;
        servers = ((seed + 1) % SEQUENCES > 0).then_some((real, sides));
        Ok(())
    });
}

#[test]
#[ignore = "needs ZooKeeper 3.8"]
fn system_nodes_watch_types_and_passwords_work_as_on_a_real_server() {
    let (_real, mut sides) = start(0).expect("ZooKeeper 3.8 is installed");
    for side in &mut sides {
        side.clients = vec![side.greet(0, &[0; 16], 0)];
    }
    let on = |operation, path: &str| Record::new(operation).text(path);
    let only_from = |path, network: &str| on("create", path).text("").number(1).number(31).text("ip").text(network);
    for record in [
        on("getChildren2", "/").flag(false),
        on("getChildren2", "/zookeeper").flag(false),
        on("getData", "/zookeeper/quota").flag(false),
        on("delete", "/zookeeper/quota").number(-1),
        on("setData", "/zookeeper/config").text("x").number(-1),
        only_from("/a", "127.0.0.0/8").number(0),
        only_from("/b", "192.0.2.0/24").number(0),
        on("getData", "/b").flag(false),
        on("getData", "/a").flag(true),
        on("getChildren", "/a").flag(true),
        on("checkWatches", "/a").number(1),
        on("removeWatches", "/a").number(1),
        on("checkWatches", "/a").number(1),
        on("checkWatches", "/a").number(2),
        on("delete", "/a").number(-1),
    ] {
        both(&mut sides, 0, &record, &mut Vec::new()).unwrap_or_else(|difference| panic!("{difference}"));
    }
    for side in &mut sides {
        let Client { session, password, .. } = side.clients.remove(0);
        assert_eq!(side.greet(session, &[0; 16], 0).session, 0);
        assert_eq!(side.greet(session, &password, 0).session, session);
    }
}
