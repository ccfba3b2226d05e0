//! Throw-away servers on the loopback interface.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;
use overtake_sim::world::{ServerData, View};
use rustix::fs::{MemfdFlags, memfd_create};

use super::data::{self, Entry};
use super::group::Group;
use super::kind::{Address, Clock};
use super::link::Link;
use super::{Result, Stop};
use crate::bounds::MAX_SERVER_START;

const CLOCK_LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/server-clock.so"));

const POLL_PERIOD: Duration = Duration::from_millis(20);

pub struct Server {
    pub address: Address,
    /// The name and the version.
    pub title: String,
    /// The checker's own connection.
    pub admin: Link,
    port: u16,
    /// The Unix time in milliseconds that the server sees, unless its clock is real.
    now: i64,
    clock: File,
    _clock_library: File,
    _group: Group,
}

impl Server {
    fn start(address: Address) -> Result<Self> {
        let (kind, mut group) = (address.kind, Group::new()?);
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port();
        let mut command = kind.command(&group.directory, port)?;
        let program = command.get_program().to_string_lossy().into_owned();

        let clock = File::create(group.directory.join("clock"))?;
        clock.write_all_at(&ServerData::START.to_le_bytes(), 0)?;
        let mut library =
            File::from(memfd_create("overtake-clock", MemfdFlags::CLOEXEC).map_err(std::io::Error::from)?);
        if kind.clock() != Clock::Real {
            library.write_all(CLOCK_LIBRARY)?;
            let own_id = std::fs::read_link("/proc/self")?;
            command.env("LD_PRELOAD", format!("/proc/{}/fd/{}", own_id.display(), library.as_raw_fd()));
        }

        group.spawn(command).map_err(|error| match error.kind() {
            ErrorKind::NotFound => {
                let evidence =
                    format!("the trace needs {}, and there is no `{program}` on PATH", kind.simulated().title);
                let help = "install the server, or add its directory to PATH";
                Refusal::new(Cause::MissingServer, "real server not found", evidence, help).into()
            }
            _ => Stop::server_failed(format!("`{program}` did not start: {error}")),
        })?;
        let (begun, mut admin) = (Instant::now(), Link::new(address, port));
        let version = loop {
            if group.listens_on(port)
                && let Some(version) = kind.prepare(&mut admin)?
            {
                break version;
            }
            let failure = match () {
                () if group.has_exited() => "has exited".into(),
                () if begun.elapsed() > MAX_SERVER_START.get() => {
                    format!("is not ready after {} s", MAX_SERVER_START.get().as_secs())
                }
                () => {
                    std::thread::sleep(POLL_PERIOD);
                    continue;
                }
            };
            return Err(Stop::server_failed(format!("`{program}` {failure}{}", group.last_words())));
        };
        let title = format!("{} {version}", kind.simulated().title);
        Ok(Self { address, title, admin, port, now: ServerData::START, clock, _clock_library: library, _group: group })
    }

    /// A new connection, which is opened by its first request.
    pub fn link(&self) -> Link {
        Link::new(self.address, self.port)
    }

    /// Waits until the server has looked at every request that was sent to it, including those that block.
    pub fn settle(&mut self) -> Result<()> {
        self.address.kind.settle(&mut self.admin)
    }

    fn set_clock(&mut self, now: i64) -> Result<()> {
        if self.address.kind.clock() == Clock::Follows && now != self.now {
            self.now = now;
            self.clock.write_all_at(&now.to_le_bytes(), 0)?;
            self.settle()?;
        }
        Ok(())
    }

    /// Ends the blocking commands whose time is up. A server may do that only in the next millisecond.
    pub fn time_out(&mut self) -> Result<()> {
        self.set_clock(self.now + 1)?;
        self.set_clock(self.now - 1)
    }

    fn real_data(&mut self) -> Result<Vec<Entry>> {
        self.address.kind.real_data(&mut self.admin)
    }

    fn simulated_data(&self, view: &View<'_>) -> Vec<Entry> {
        self.address.kind.simulated_data(view, self.address.index)
    }
}

/// A real server for each simulated one.
pub struct Servers(Vec<Server>);

impl Servers {
    pub fn start(addresses: Vec<Address>) -> Result<Self> {
        addresses.into_iter().map(Server::start).collect::<Result<_>>().map(Self)
    }

    pub fn titles(&self) -> Vec<String> {
        let mut titles: Vec<_> = self.0.iter().map(|server| server.title.clone()).collect();
        titles.dedup();
        titles
    }

    pub fn at(&mut self, address: Address) -> &mut Server {
        self.0.iter_mut().find(|server| server.address == address).expect("each simulated server has a real one")
    }

    /// The server that a client means by this port.
    pub fn behind(&self, port: u16) -> Option<&Server> {
        self.0.iter().find(|server| server.address.has_port(port))
    }

    /// Moves the clocks that follow the trace, to so many milliseconds after its start.
    pub fn set_time(&mut self, now: u64) -> Result<()> {
        self.0.iter_mut().try_for_each(|server| server.set_clock(ServerData::START + now as i64))
    }

    /// When a real server would next expire something, in milliseconds after the start of the trace.
    pub fn next_deadline(&self, view: &View<'_>) -> Option<u64> {
        let deadlines = self.0.iter().filter_map(|it| it.address.kind.next_deadline(view, it.address.index));
        deadlines.min().map(|deadline| u64::try_from(deadline - ServerData::START).unwrap_or(0))
    }

    /// Removes what has expired or was evicted between two states.
    pub fn remove_expired(&mut self, before: &View<'_>, after: &View<'_>, is_due: bool) -> Result<()> {
        for server in &mut self.0 {
            for gone in data::without(server.simulated_data(before), &server.simulated_data(after)) {
                let real = server.real_data()?;
                data::compare(&server.title, server.simulated_data(before), real.clone())?;
                let [entry] = &real.iter().filter(|entry| **entry == gone).collect::<Vec<_>>()[..] else {
                    return Err(Stop::Unforceable(format!("only ids tell {} from other data", gone.name)));
                };
                server.address.kind.remove(&mut server.admin, entry, is_due)?;
            }
        }
        Ok(())
    }

    pub fn compare_data(&mut self, view: &View<'_>) -> Result<()> {
        self.0.iter_mut().try_for_each(|server| {
            let real = server.real_data()?;
            data::compare(&server.title, server.simulated_data(view), real)
        })
    }
}
