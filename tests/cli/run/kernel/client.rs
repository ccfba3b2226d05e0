//! A client that serves itself, waits without blocking, or does something that is refused.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv6Addr, TcpListener, TcpStream};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::process::Command;
use std::sync::{Condvar, Mutex};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

const PORT: u16 = 8080;

/// Returns the last line of the reply.
fn call(address: &str, command: &str) -> String {
    let mut redis = TcpStream::connect(address).unwrap();
    write!(redis, "{command}\r\n").unwrap();
    let mut lines = BufReader::new(redis).lines().map(Result::unwrap);
    let first = lines.next().unwrap();
    if first.starts_with('$') && first != "$-1" { lines.next().unwrap() } else { first }
}

fn increment(is_atomic: bool) {
    let redis = |command: &str| call("localhost:6379", command);
    _ = if is_atomic { redis("INCR n") } else { redis(&format!("SET n {}", redis("GET n").parse().unwrap_or(0) + 1)) };
}

/// Reads the rest of the request only after the update, so that copies of the process have unread bytes.
fn serve(mut connection: impl Read + Write) {
    let mut request = [0];
    connection.read_exact(&mut request).unwrap();
    increment(request == *b"a");
    connection.read_exact(&mut request).unwrap();
    connection.write_all(&request).unwrap();
}

fn ask(mut connection: impl Read + Write, how: &str) {
    write!(connection, "{}!", &how[..1]).unwrap();
    assert_eq!(io::read_to_string(connection).unwrap(), "!");
}

/// Repeats the step for 3 ms.
fn spin(mut step: impl FnMut()) {
    let start = Instant::now();
    while start.elapsed() <= Duration::from_millis(3) {
        step();
    }
}

fn main() {
    let args: Vec<String> = env::args().collect();
    let real_id = || fs::read_link("/proc/self").unwrap();
    let original = real_id();
    let this = |mode: &str| Command::new(&args[0]).arg(mode).spawn().unwrap();
    match args[1].as_str() {
        // The thread listens only after the connection has begun, and is asked again after the copies have been made.
        "tcp" => {
            thread::spawn(|| {
                let listener = TcpListener::bind((Ipv6Addr::UNSPECIFIED, PORT)).unwrap();
                serve(listener.accept().unwrap().0);
                let (mut connection, from) = listener.accept().unwrap();
                write!(connection, "{} {}", from.ip(), connection.local_addr().unwrap()).unwrap();
            });
            ask(TcpStream::connect(("127.0.0.1", PORT)).unwrap(), &args[2]);
            let addresses = io::read_to_string(TcpStream::connect(("127.0.0.2", PORT)).unwrap()).unwrap();
            assert_eq!(addresses, "::ffff:127.0.0.1 [::ffff:127.0.0.2]:8080");
        }
        "unix" => {
            let listener = UnixListener::bind("socket").unwrap();
            thread::spawn(move || listener.incoming().for_each(|connection| serve(connection.unwrap())));
            ask(UnixStream::connect("socket").unwrap(), &args[2]);
            UnixStream::connect("socket").unwrap();
        }
        "child" => {
            let mut server = this("server");
            ask(TcpStream::connect(("localhost", PORT)).unwrap(), &args[2]);
            assert!(server.wait().unwrap().success());
        }
        "server" => serve(TcpListener::bind(("127.0.0.1", PORT)).unwrap().accept().unwrap().0),
        "spin" => {
            increment(true);
            spin(|| _ = std::process::id());
            spin(|| _ = fs::exists("ready"));
            // As in Ruby, the wait ends at the deadline, and the loop only after it.
            let (mutex, never) = (Mutex::new(()), Condvar::new());
            spin(|| drop(never.wait_timeout(mutex.lock().unwrap(), Duration::ZERO)));
            let mut child = this("nap");
            while child.try_wait().unwrap().is_none() {}
        }
        // A JVM's last thread waits like this for those that are in native code.
        "jvm-exit" => {
            increment(true);
            let wait = || (0..30).for_each(|_| thread::sleep(Duration::from_millis(10)));
            thread::Builder::new().name("VM Thread".into()).spawn(wait).unwrap().join().unwrap();
        }
        "nap" => thread::sleep(Duration::from_millis(2)),
        "call" => args[2..].iter().for_each(|address| _ = call(address, "INCR n")),
        "call-and-fail" => panic!("{}", call("localhost:6379", "GET n")),
        "connect" => _ = UnixStream::connect(&args[2]),
        "connect-abstract" => _ = UnixStream::connect_addr(&SocketAddr::from_abstract_name(&args[2]).unwrap()),
        "move" => _ = UnixListener::bind("socket").and_then(|_| fs::rename("socket", "other")),
        "read" => _ = fs::read(&args[2]),
        "address" => _ = call("localhost:6379", &format!("SET at:{:p} 1", &raw const args)),
        // Many ids from the time and the process id are work, and must not outlast a lease.
        "ids" => {
            let start = Instant::now();
            (0..30_000).for_each(|_| _ = (Instant::now(), std::process::id()));
            assert!(start.elapsed() < Duration::from_millis(100));
            increment(true);
        }
        other => panic!("there is no program {other}"),
    }
    if real_id() != original {
        fs::write("copied", "").unwrap();
    }
}
