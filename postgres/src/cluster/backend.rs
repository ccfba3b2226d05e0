//! A backend that serves a client's session, and runs only when it is told to.

use std::io::{ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use super::connection::{self, process_of};
use super::{Cluster, PATIENCE, broken, failed};
use crate::Result;
use crate::digest::Bytes;
use crate::orders::{self, Action, Order, Report, Wait};
use crate::wire::{self, Fields};

/// A backend connects to the gate right after its greeting.
const MAX_ADOPTION: Duration = Duration::from_secs(20);
/// A statement that survives this many cancellations catches them.
const MAX_CANCELS: usize = 16;
/// The Unix time in milliseconds for steps that do not depend on it.
pub const ANY_TIME: i64 = 1_000_000_000_000;

/// One step of a backend.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Input {
    pub action: Action,
    pub request: Bytes,
    /// The Unix time in milliseconds.
    pub now: i64,
    /// The microseconds beyond that.
    pub micros: u16,
    pub seed: u32,
    /// Whether the step ends with its first statement.
    pub yields: bool,
    /// Whether the commit after a statement that has written is a step of its own.
    pub defers_commit: bool,
}

impl Input {
    pub fn new(action: Action, now: i64) -> Self {
        Self { action, request: Bytes::default(), now, micros: 0, seed: 0, yields: false, defers_commit: false }
    }

    pub fn send(request: Vec<u8>, now: i64) -> Self {
        Self { request: request.into(), ..Self::new(Action::Send, now) }
    }
}

pub struct Backend {
    /// The client's startup message, without its length.
    pub startup: Bytes,
    pub greeting: Vec<u8>,
    pub process: u32,
    /// Why it is parked; `None` once it has exited.
    pub report: Option<Report>,
    socket: UnixStream,
    control: UnixStream,
    unsent: Vec<u8>,
    /// The start of a message that it has not finished.
    partial: Vec<u8>,
    /// Whether it has run since it was reset.
    is_used: bool,
}

impl Backend {
    /// Connects as the client's user if the setup has created that role, and otherwise as the superuser. The inner
    /// error is the reply with which the server refuses the other parameters.
    pub fn open(cluster: &Cluster, startup: &Bytes) -> Result<std::result::Result<Self, Vec<u8>>> {
        let (mut socket, mut greeting) = connection::open(cluster, &rewritten(startup, None, true))?;
        if wire::Summary::of(&greeting).error.is_some_and(|[code, _]| code == "28000") {
            (socket, greeting) = connection::open(cluster, &rewritten(startup, Some(b"postgres"), true))?;
        }
        let Some(process) = process_of(&greeting) else { return Ok(Err(greeting)) };
        let control = adopt(cluster)?;
        socket.set_nonblocking(true).and(control.set_nonblocking(false)).map_err(broken)?;
        control.set_read_timeout(Some(PATIENCE)).map_err(broken)?;
        let (startup, unsent, partial) = (startup.clone(), Vec::new(), Vec::new());
        let mut backend =
            Self { startup, greeting, process, report: None, socket, control, unsent, partial, is_used: false };
        backend.read_report()?;
        Ok(Ok(backend))
    }

    pub fn wait(&self) -> Option<Wait> {
        self.report.map(|report| report.wait)
    }

    /// Runs it until it waits, and returns the messages that it has sent.
    pub fn run(&mut self, input: &Input) -> Result<Vec<u8>> {
        let Input { action, now, micros, seed, yields, defers_commit, .. } = *input;
        let mut order = Order {
            action,
            now: 1000 * now + i64::from(micros),
            seed: Some(seed),
            yields,
            defers_commit,
            is_partial: false,
        };
        self.unsent.extend_from_slice(&input.request);
        self.is_used = true;
        while self.report.is_some() {
            while !self.unsent.is_empty()
                && let Ok(len) = self.socket.write(&self.unsent)
            {
                self.unsent.drain(..len);
            }
            order.is_partial = !self.unsent.is_empty();
            self.control.write_all(&order.encode()).map_err(broken)?;
            self.read_report()?;
            // This ends with `WouldBlock`, or when the backend has exited.
            let _ = self.socket.read_to_end(&mut self.partial);
            match self.wait() {
                Some(Wait::Write) => {}
                Some(Wait::Request) if order.is_partial => {}
                _ => break,
            }
            (order.action, order.seed) = (Action::Resume, None);
        }
        let complete: usize = wire::split(&self.partial).map(|(_, body)| 5 + body.len()).sum();
        Ok(wire::scrub(self.partial.drain(..complete).as_slice(), self.process))
    }

    /// Closes the unnamed portal, which keeps its snapshot until the next statement.
    pub fn close_portal(&mut self, input: &Input) -> Result<()> {
        let report = self.report;
        let request = [wire::message(b'C', b"P\0"), wire::sync()].concat();
        self.run(&Input { micros: input.micros, ..Input::send(request, input.now) })?;
        self.report = self.report.and(report);
        Ok(())
    }

    fn read_report(&mut self) -> Result<()> {
        let mut frame = orders::Frame::default();
        self.report = match self.control.read_exact(&mut frame) {
            Ok(()) => Some(Report::decode(&frame)),
            // The socket is closed when the process has exited, and so has released its locks.
            Err(error) if matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset) => None,
            Err(error) => return Err(broken(error)),
        };
        Ok(())
    }

    /// Ends its session, and returns it if it is then like a new backend.
    pub fn reset(mut self) -> Result<Option<Self>> {
        if !self.is_used {
            return Ok(Some(self));
        }
        for _ in 0..MAX_CANCELS {
            if self.wait().is_some_and(|wait| wait != Wait::Request) && self.unsent.is_empty() {
                self.run(&Input::new(Action::Cancel, ANY_TIME))?;
            }
        }
        if self.report.is_some_and(|it| it.wait == Wait::Request && !it.has_temporary_schema) {
            // An invalid `Execute` ends a `COPY`, and keeps the `Sync` from committing an open pipeline.
            let abort = [wire::message(b'f', b"\0"), wire::message(b'E', b"overtake\0\0\0\0\0"), wire::sync()];
            let request = [abort.concat(), wire::query("rollback"), wire::query("discard all")].concat();
            let summary = wire::Summary::of(&self.run(&Input::send(request, ANY_TIME))?);
            if summary.status == Some(b'I') && summary.has_tag(&["DISCARD"]) {
                return Ok(Some(Self { is_used: false, ..self }));
            }
        }
        self.close().map(|()| None)
    }

    /// Ends its process, and waits for that.
    pub fn close(mut self) -> Result<()> {
        let _ = self.control.shutdown(std::net::Shutdown::Write);
        while self.report.is_some() {
            let _ = self.socket.read_to_end(&mut self.partial);
            self.read_report()?;
        }
        Ok(())
    }
}

fn adopt(cluster: &Cluster) -> Result<UnixStream> {
    let deadline = Instant::now() + MAX_ADOPTION;
    while Instant::now() < deadline {
        match cluster.gate.accept() {
            Ok((control, _)) => return Ok(control),
            Err(_) => std::thread::sleep(Duration::from_micros(100)),
        }
    }
    Err(failed("the server has not loaded the library that controls it; it must link glibc dynamically"))
}

/// The startup message for the one database. It may ask the library to adopt the backend.
pub fn rewritten(startup: &[u8], user: Option<&[u8]>, is_adopted: bool) -> Vec<u8> {
    let (version, parameters) = startup.split_at(4);
    let mut own = vec![(&b"database"[..], &b"postgres"[..])];
    own.extend(is_adopted.then_some((orders::ADOPT.to_bytes(), &b"on"[..])));
    own.extend(user.map(|user| (&b"user"[..], user)));
    let mut fields = Fields(parameters);
    let given = std::iter::from_fn(|| Some((fields.string()?, fields.string()?)));
    let given: Vec<_> = given.filter(|(name, _)| own.iter().all(|(other, _)| other != name)).collect();
    let pairs = given.into_iter().chain(own).flat_map(|(name, value)| [name, b"\0", value, b"\0"]);
    let body: Vec<&[u8]> = [version].into_iter().chain(pairs).chain([&b"\0"[..]]).collect();
    wire::message(0, &body.concat())[1..].into()
}

/// The startup message of the superuser, without its length.
pub fn plain_startup() -> Bytes {
    b"\0\x03\0\0user\0postgres\0\0".to_vec().into()
}
