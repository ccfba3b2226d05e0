//! A program whose threads each open a ZooKeeper session, and the framing that it shares with the hosted clients.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;
use std::{env, thread};

pub const CREATE: i32 = 1;
pub const DELETE: i32 = 2;
pub const EXISTS: i32 = 3;
pub const PERSISTENT: i32 = 0;
pub const EPHEMERAL: i32 = 1;

pub fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as i32).to_be_bytes(), bytes].concat()
}

/// Asks for a session of 4 s. `credentials` has the id and the password of one to resume.
pub fn handshake(credentials: Option<&[u8]>) -> Vec<u8> {
    let none = [&[0; 8][..], &sized(&[0; 16])].concat();
    sized(&[&[0; 12][..], &4_000_i32.to_be_bytes(), credentials.unwrap_or(&none), &[0]].concat())
}

pub fn request(op: i32, path: &str, rest: &[u8]) -> Vec<u8> {
    sized(&[&1_i32.to_be_bytes()[..], &op.to_be_bytes(), &sized(path.as_bytes()), rest].concat())
}

/// What follows the path in the creation of an empty node that is open to all.
pub fn creation(mode: i32) -> Vec<u8> {
    let acl = [&1_i32.to_be_bytes()[..], &31_i32.to_be_bytes(), &sized(b"world"), &sized(b"anyone")].concat();
    [&sized(b"")[..], &acl, &mode.to_be_bytes()].concat()
}

pub fn is_ok(reply: &[u8]) -> bool {
    reply[12..16] == [0; 4]
}

struct Session(TcpStream);

impl Session {
    fn open(address: &str) -> Self {
        let mut session = Self(TcpStream::connect(address).unwrap());
        session.exchange(&handshake(None));
        session
    }

    fn exchange(&mut self, request: &[u8]) -> Vec<u8> {
        self.0.write_all(request).unwrap();
        let mut len = [0; 4];
        self.0.read_exact(&mut len).expect("the connection is lost");
        let mut reply = vec![0; u32::from_be_bytes(len) as usize];
        self.0.read_exact(&mut reply).unwrap();
        reply
    }

    fn call(&mut self, op: i32, path: &str, rest: &[u8]) -> bool {
        is_ok(&self.exchange(&request(op, path, rest)))
    }
}

/// Takes a lock if it is free. The bug is to trust a look at the lock instead of the result of the creation.
fn try_lock(mut session: Session, has_bug: bool) {
    let is_free = !session.call(EXISTS, "/lock", &[0]);
    if is_free && (session.call(CREATE, "/lock", &creation(EPHEMERAL)) || has_bug) {
        println!("overtake: mark holds");
        thread::sleep(Duration::from_secs(1));
        println!("overtake: unmark holds");
        session.call(DELETE, "/lock", &(-1_i32).to_be_bytes());
    }
}

/// The arguments are `bug` or `fix`, and an address for each thread.
fn main() {
    let args: Vec<String> = env::args().collect();
    let has_bug = args[1] == "bug";
    thread::scope(|scope| {
        for address in &args[2..] {
            scope.spawn(move || try_lock(Session::open(address), has_bug));
        }
    });
}
