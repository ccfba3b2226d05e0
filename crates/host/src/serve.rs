//! Simulated servers on real ports, for clients in any language.
//!
//! A server follows the same rules as in a search, but uses the real clock. Faults are injected at a control port.

use std::convert::Infallible;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use crate::registry;
use crate::transport::event_loop::Listeners;

/// Two ports on `127.0.0.1`: one for clients, and one for fault commands.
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
    /// Binds the ports. The system chooses a port that is given as 0.
    ///
    /// # Errors
    /// If a port is in use.
    pub fn open(server: u16, control: u16) -> io::Result<Self> {
        let open = |port| {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
            listener.set_nonblocking(true)?;
            Ok::<_, io::Error>(listener)
        };
        Ok(Self { server: open(server)?, control: open(control)? })
    }

    /// Returns the addresses for clients and for fault commands.
    pub fn addresses(&self) -> (SocketAddr, SocketAddr) {
        let address = |listener: &TcpListener| listener.local_addr().expect("it listens");
        (address(&self.server), address(&self.control))
    }

    /// The names of the servers.
    pub fn servers() -> impl Iterator<Item = &'static str> {
        let mut names: Vec<_> =
            registry::entries().filter_map(|entry| entry.serve.and(Some(entry.kind.name))).collect();
        names.sort_unstable();
        names.into_iter()
    }

    /// Runs the named server until the process ends. The seed determines its random choices.
    ///
    /// # Errors
    /// When there is no server of that name, or the operating system refuses something.
    pub fn serve(self, name: &str, seed: u64) -> io::Result<Infallible> {
        let Some(serve) = registry::find(name).and_then(|entry| entry.serve) else {
            let known: Vec<&str> = Self::servers().collect();
            let why = format!("there is no server {name:?}; there are: {}", known.join(", "));
            return Err(io::Error::new(io::ErrorKind::NotFound, why));
        };
        serve(Listeners { server: self.server, control: self.control }, seed)
    }
}
