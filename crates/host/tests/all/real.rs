//! Real servers, and how simulated ones are compared with them.

use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use overtake_host::Ports;
use tempfile::TempDir;

/// A server in a folder of its own. It ends with the test.
pub struct Real {
    process: Child,
    pub address: SocketAddr,
    _folder: TempDir,
}

impl Real {
    /// Nothing where it is not installed. The command is made of a free port and of the folder in which it will run.
    pub fn start(command: impl FnOnce(u16, &Path) -> Command) -> Option<Self> {
        let address = TcpListener::bind("127.0.0.1:0").ok()?.local_addr().ok()?;
        let port = address.port();
        let folder = tempfile::tempdir().expect("a folder");
        let mut command = command(port, folder.path());
        let process = command.current_dir(&folder).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok()?;
        let server = Self { process, address, _folder: folder };
        let is_there = |_| {
            std::thread::sleep(Duration::from_millis(20));
            TcpStream::connect(address).is_ok()
        };
        assert!((0..500).any(is_there), "{command:?} does not answer at port {port}");
        Some(server)
    }
}

impl Drop for Real {
    fn drop(&mut self) {
        // Nothing is left to be done where it is gone already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Where a simulated server listens, until the tests end.
pub fn simulated(name: &'static str, seed: u64) -> SocketAddr {
    let ports = Ports::open(0, 0).expect("there are free ports");
    let (address, _) = ports.addresses();
    std::thread::spawn(move || ports.serve(name, seed));
    address
}

/// A connection that gives up on a server which does not answer.
pub fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).expect("the server is there");
    stream.set_nodelay(true).expect("a socket");
    stream.set_read_timeout(Some(Duration::from_secs(30))).expect("a socket");
    stream
}

/// Compares so many commands (or `NAME_COMMANDS`) in sequences of that length, each drawn from a seed; `NAME_SEED` is the first.
/// A sequence ends with its first difference, since what follows it may follow from it, and tells it in its last paragraph.
pub fn compare(name: &str, commands: usize, length: usize, sequence: impl FnMut(u64) -> Result<(), String>) {
    let number = |what: &str, default: usize| {
        std::env::var(format!("{name}_{what}")).map_or(default, |text| text.parse().expect("a number"))
    };
    let (commands, first) = (number("COMMANDS", commands), number("SEED", 0) as u64);
    let seeds = first..first + commands.div_ceil(length) as u64;
    let differences: Vec<String> = seeds.map(sequence).filter_map(Result::err).collect();
    if let Some(first) = differences.first() {
        let others: Vec<&str> = differences[1..].iter().filter_map(|story| story.split("\n\n").last()).collect();
        panic!("{first}\n\n{} other differences\n\n{}", others.len(), others.join("\n\n"));
    }
}
