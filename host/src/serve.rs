//! Simulated servers on ports of this machine, for clients in any language.
//!
//! One loop on one thread takes what has come on each connection, lets the server answer, and sleeps until somebody sends more or a
//! little time has passed. A server is the same value as in a world; here its clock is the real one, and faults strike when somebody asks
//! for them at the control port.

use std::cell::Cell;
use std::convert::Infallible;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use overtake_sim::time::duration;
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedReadHalf;
use tokio::sync::mpsc::{self, UnboundedSender};
use tokio::time::MissedTickBehavior;

#[cfg(feature = "mongodb")]
use crate::protocol::mongodb;
use crate::protocol::{memcached, redis, zookeeper};
pub(crate) use crate::transport::port::{Line, Server};
use crate::transport::port::{Lost, Writer};
#[cfg(feature = "mongodb")]
pub(crate) use crate::transport::port::{Pending, in_turn};
use crate::transport::socket::Socket;

/// A server that can stand on a port, as [`serve`](Ports::serve) finds it by its name.
type Start = fn(Ports, u64) -> io::Result<Infallible>;

const SERVERS: &[(&str, Start)] = &[
    ("memcached", |ports, _| ports.run(memcached::port::Server::default())),
    #[cfg(feature = "mongodb")]
    ("mongodb", |ports, _| ports.run(mongodb::Server::default())),
    ("redis", |ports, seed| ports.run(redis::port::Server::new(seed))),
    ("zookeeper", |ports, seed| ports.run(zookeeper::port::Server::new(seed))),
];

/// How long a server sleeps that nobody asks for anything: what expires does so by then.
const TICK: Duration = Duration::from_millis(5);

/// A socket that is open; one at the control port has no connection to the server.
struct Open<C> {
    line: Line,
    connection: Option<C>,
}

/// Two ports of `127.0.0.1`: one for clients, one that asks for faults.
///
/// ```
/// use std::io::{Read, Write};
///
/// let ports = overtake_host::Ports::open(0, 0)?;
/// let (server, _control) = ports.addresses();
/// std::thread::spawn(move || ports.serve("redis", 0));
/// let mut client = std::net::TcpStream::connect(server)?;
/// client.write_all(b"PING\r\n")?;
/// let mut reply = [0; 7];
/// client.read_exact(&mut reply)?;
/// assert_eq!(&reply, b"+PONG\r\n");
/// # Ok::<(), std::io::Error>(())
/// ```
#[derive(Debug)]
pub struct Ports {
    server: TcpListener,
    control: TcpListener,
}

impl Ports {
    /// Takes the ports; the system chooses where one is 0.
    ///
    /// # Errors
    /// When somebody else has one of them.
    pub fn open(server: u16, control: u16) -> io::Result<Self> {
        let open = |port| {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
            listener.set_nonblocking(true)?;
            Ok::<_, io::Error>(listener)
        };
        Ok(Self { server: open(server)?, control: open(control)? })
    }

    /// Where clients connect to, and where faults are asked for.
    pub fn addresses(&self) -> (SocketAddr, SocketAddr) {
        let address = |listener: &TcpListener| listener.local_addr().expect("it listens");
        (address(&self.server), address(&self.control))
    }

    /// The names of the servers.
    pub fn servers() -> impl Iterator<Item = &'static str> {
        SERVERS.iter().map(|(name, _)| *name)
    }

    /// Is that server until the process ends. What it draws at random follows from the seed.
    ///
    /// # Errors
    /// When there is no server of that name, or the operating system refuses something.
    pub fn serve(self, name: &str, seed: u64) -> io::Result<Infallible> {
        let Some((_, start)) = SERVERS.iter().find(|(known, _)| *known == name) else {
            let known: Vec<&str> = Self::servers().collect();
            let why = format!("there is no server {name:?}; there are: {}", known.join(", "));
            return Err(io::Error::new(io::ErrorKind::NotFound, why));
        };
        start(self, seed)
    }

    fn run(self, server: impl Server) -> io::Result<Infallible> {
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
                    // One that cannot be served now must not end the server for others.
                    Ok(client) = clients.accept() => drop(running.accept(client, true)),
                    Ok(person) = control.accept() => drop(running.accept(person, false)),
                    Some((number, bytes)) = received.recv() => running.receive(number, bytes),
                    _ = tick.tick() => running.flush(),
                }
                let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_millis() as i64);
                running.server.pass(now + running.skipped);
                while running.work() {}
            }
        })
    }
}

/// What has come on the connection of that number; nothing when the client has closed it.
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
    fn accept(&mut self, (stream, from): (TcpStream, SocketAddr), is_client: bool) -> io::Result<()> {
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

    /// Lets the server do what there is to do; answers whether there was anything.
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
            let answer = self.obey(&order).unwrap_or_else(|why| format!("error: {why}"));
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

    /// Does what somebody at the control port asks for, and answers what that was.
    fn obey(&mut self, order: &str) -> Result<String, String> {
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
            words => self.server.strike(words).map(|done| format!("ok: {done}")).ok_or_else(|| {
                let known = ["drop connections", "lose the next request", "lose the next reply", "skip 30s"];
                format!("{:?} is none of: {}", order.trim(), [&known, S::FAULTS].concat().join(", "))
            }),
        }
    }
}
