//! A single-threaded event loop that serves one protocol on a real port.
//!
//! Each connection, input or tick sets the server's clock and then runs all connections to a fixed point.

use std::cell::Cell;
use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use overtake_sim::time::duration;
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedReadHalf;
use tokio::sync::mpsc::{self, UnboundedSender};
use tokio::time::MissedTickBehavior;

use super::port::{Line, Lost, Server, Writer};
use super::socket::Socket;

/// How often a server checks its deadlines while somebody is connected.
const TICK: Duration = Duration::from_millis(5);
/// The same while nobody is. Periodic work, such as ZooKeeper's sweep of containers, still goes on.
const IDLE_TICK: Duration = Duration::from_secs(1);

/// A socket that is open; one at the control port has no connection to the server.
struct Open<C> {
    line: Line,
    connection: Option<C>,
}

/// The non-blocking listeners for clients and for control commands.
pub struct Listeners {
    pub server: TcpListener,
    pub control: TcpListener,
}

impl Listeners {
    /// Serves until the process ends.
    pub(crate) fn run(self, server: impl Server) -> io::Result<Infallible> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(async {
            let (clients, control): (tokio::net::TcpListener, tokio::net::TcpListener) =
                (self.server.try_into()?, self.control.try_into()?);
            let mut tick = tokio::time::interval(TICK);
            tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
            // In the order in which it has come.
            let (sender, mut received) = mpsc::unbounded_channel();
            let mut running = Running { server, open: Vec::new(), opened: 0, sender, lost: Rc::default(), skipped: 0 };
            loop {
                tokio::select! {
                    client = accept(&clients) => drop(running.accept(client, true)),
                    person = accept(&control) => drop(running.accept(person, false)),
                    Some((number, bytes)) = received.recv() => running.receive(number, bytes),
                    _ = tick.tick(), if !running.open.is_empty() => running.flush(),
                    () = tokio::time::sleep(IDLE_TICK), if running.open.is_empty() => {}
                }
                running.set_time();
                while running.work() {}
            }
        })
    }
}

/// A connection's number and its new input, which is empty at the end of the stream.
type Received = (u32, Vec<u8>);

struct Running<S: Server> {
    server: S,
    open: Vec<Open<S::Connection>>,
    /// How many connections there were.
    opened: u32,
    sender: UnboundedSender<Received>,
    lost: Rc<Cell<Option<Lost>>>,
    /// Milliseconds by which the server's clock is ahead.
    skipped: i64,
}

/// Retries after an error: a client that cannot be served now must not end the server for others.
async fn accept(listener: &tokio::net::TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok(accepted) => return accepted,
            Err(_) => tokio::time::sleep(TICK).await,
        }
    }
}

async fn read(number: u32, from: OwnedReadHalf, to: UnboundedSender<Received>) {
    let mut buffer = vec![0; 1 << 16];
    while from.readable().await.is_ok() {
        match from.try_read(&mut buffer) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            read => {
                let read = read.unwrap_or_default();
                if to.send((number, buffer[..read].to_vec())).is_err() || read == 0 {
                    break;
                }
            }
        }
    }
}

impl<S: Server> Running<S> {
    fn set_time(&mut self) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_millis() as i64);
        self.server.set_time(now + self.skipped);
    }

    fn accept(&mut self, (stream, from): (TcpStream, SocketAddr), is_client: bool) -> io::Result<()> {
        // The last tick may have been an idle one.
        self.set_time();
        stream.set_nodelay(true)?;
        let to = stream.local_addr()?;
        self.opened += 1;
        let (reader, writer) = stream.into_split();
        let reader = tokio::spawn(read(self.opened, reader, self.sender.clone()));
        let (socket, lost) = (Socket::new(Writer(writer)), self.lost.clone());
        let line = Line { number: self.opened, from, to, socket, reader, lost };
        let connection = is_client.then(|| self.server.open(&line));
        self.open.push(Open { line, connection });
        Ok(())
    }

    fn receive(&mut self, number: u32, bytes: Vec<u8>) {
        if let Some(open) = self.open.iter_mut().find(|open| open.line.number == number) {
            open.line.socket.is_closed |= bytes.is_empty();
            open.line.socket.input.extend(bytes);
        }
    }

    /// Sends what did not fit before.
    fn flush(&mut self) {
        for Open { line, .. } in &mut self.open {
            line.socket.flush();
        }
    }

    /// Runs each connection once. Returns whether any made progress.
    fn work(&mut self) -> bool {
        let (mut moved, mut orders) = (false, Vec::new());
        for (at, Open { line, connection }) in self.open.iter_mut().enumerate() {
            let Some(connection) = connection else {
                while let Some(end) = line.socket.input.iter().position(|byte| *byte == b'\n') {
                    let order: Vec<u8> = line.socket.input.drain(..=end).collect();
                    orders.push((at, String::from_utf8_lossy(&order).into_owned()));
                }
                continue;
            };
            let was_closed = line.socket.is_closed;
            // What one client has sent must not end the server for others; why it fails is printed.
            let worked = catch_unwind(AssertUnwindSafe(|| self.server.work(line, connection)));
            line.socket.is_closed |= was_closed || worked.is_err();
            moved |= worked.unwrap_or(true);
        }
        for (at, order) in orders {
            let answer = self.control(&order).unwrap_or_else(|why| format!("error: {why}"));
            self.open[at].line.socket.send(format!("{answer}\n").as_bytes());
            moved = true;
        }
        let (server, open) = (&mut self.server, self.open.len());
        self.open.retain(|Open { line, connection }| {
            if let (true, Some(connection)) = (line.socket.is_closed, connection) {
                server.close(line, connection);
            }
            !line.socket.is_closed
        });
        moved || self.open.len() < open
    }

    /// Executes a command from the control port, and returns the reply.
    fn control(&mut self, order: &str) -> Result<String, String> {
        let words: Vec<&str> = order.split_whitespace().collect();
        match &words[..] {
            ["drop", "connections"] => {
                let clients = self.open.iter_mut().filter(|open| open.connection.is_some());
                let count = clients.map(|open| open.line.socket.is_closed = true).count();
                Ok(format!("ok: {count} dropped"))
            }
            ["lose", "the", "next", what @ ("request" | "reply")] => {
                self.lost.set(Some(if *what == "reply" { Lost::Reply } else { Lost::Request }));
                Ok(format!("ok: the next {what} will be lost"))
            }
            ["skip", time] => {
                self.skipped += (duration::parse(time)? / 1_000_000) as i64;
                Ok(format!("ok: {time} have passed"))
            }
            words => self.server.inject(words).map(|done| format!("ok: {done}")).ok_or_else(|| {
                let known = ["drop connections", "lose the next request", "lose the next reply", "skip 30s"];
                format!("{:?} is none of: {}", order.trim(), [&known, S::FAULTS].concat().join(", "))
            }),
        }
    }
}
