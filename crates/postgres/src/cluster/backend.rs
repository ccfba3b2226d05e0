//! A backend that serves a client's session, and runs only when it is told to.

use std::io::{ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use super::connection::{self, process_of};
use super::patience::{Limits, Patience, TICK};
use super::touched::Touched;
use super::{Cluster, broken, died, failed};
use crate::Result;
use crate::bounds::{MAX_ADOPTION_TIME, MAX_CANCELS};
use crate::digest::Bytes;
use crate::orders::{self, Action, Escape, Footprint, Order, Report, Wait};
use crate::variant::Variant;
use crate::wire;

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
    /// The point of the request at which the step ends, if other sessions can come between there.
    pub yields_at: Option<u32>,
    /// Whether the commit after a statement that has written is a step of its own.
    pub defers_commit: bool,
}

impl Input {
    pub fn new(action: Action, now: i64) -> Self {
        Self { action, request: Bytes::default(), now, micros: 0, seed: 0, yields_at: None, defers_commit: false }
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
    limits: Limits,
    touched: Touched,
}

impl Backend {
    /// `redirected` is the message that is sent for the client's. The inner error is the reply that refuses it.
    pub fn open(cluster: &Cluster, startup: &Bytes, redirected: &[u8]) -> Result<std::result::Result<Self, Vec<u8>>> {
        let (socket, greeting) = connection::open(cluster, redirected)?;
        let Some(process) = process_of(&greeting) else { return Ok(Err(greeting)) };
        let control = adopt(cluster)?;
        socket.set_nonblocking(true).and(control.set_nonblocking(false)).map_err(broken)?;
        control.set_read_timeout(Some(TICK)).map_err(broken)?;
        let (startup, unsent, partial) = (startup.clone(), Vec::new(), Vec::new());
        let (limits, touched) = (cluster.limits.clone(), cluster.touched.clone());
        let mut backend = Self {
            startup,
            greeting,
            process,
            report: None,
            socket,
            control,
            unsent,
            partial,
            is_used: false,
            limits,
            touched,
        };
        backend.read_report(&cluster.limits.watch(None))?;
        Ok(Ok(backend))
    }

    pub fn wait(&self) -> Option<Wait> {
        self.report.map(|report| report.wait)
    }

    /// What its current request has done, or the one that its last step has ended.
    pub fn footprint(&self) -> Footprint {
        self.report.map_or(Footprint::UNKNOWN, |report| report.footprint)
    }

    /// Runs it until it waits, and returns the messages that it has sent.
    pub fn run(&mut self, input: &Input) -> Result<Vec<u8>> {
        let Input { action, now, micros, seed, yields_at, defers_commit, .. } = *input;
        let mut order = Order {
            action,
            now: 1000 * now + i64::from(micros),
            seed: Some(seed),
            yields_at,
            defers_commit,
            is_partial: false,
        };
        self.unsent.extend_from_slice(&input.request);
        self.is_used = true;
        let (patience, was_running) = (self.limits.watch(Some(self.process)), self.report.is_some());
        while self.report.is_some() {
            while !self.unsent.is_empty()
                && let Ok(len) = self.socket.write(&self.unsent)
            {
                self.unsent.drain(..len);
            }
            order.is_partial = !self.unsent.is_empty();
            self.control.write_all(&order.encode()).map_err(broken)?;
            self.read_report(&patience)?;
            // This ends with `WouldBlock`, or when the backend has exited.
            let _ = self.socket.read_to_end(&mut self.partial);
            match self.wait() {
                Some(Wait::Write) => patience.check(self.partial.len())?,
                Some(Wait::Request) if order.is_partial => {}
                _ => break,
            }
            (order.action, order.seed) = (Action::Resume, None);
        }
        // A backend that ends its session says why.
        if was_running && self.report.is_none() && wire::split(&self.partial).all(|(kind, _)| kind != b'E') {
            return Err(died());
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

    /// Waits until it parks or exits.
    fn read_report(&mut self, patience: &Patience) -> Result<()> {
        let (mut frame, mut len) = ([0; size_of::<orders::ReportFrame>()], 0);
        while len < frame.len() {
            match self.control.read(&mut frame[len..]) {
                // The socket is closed when the process has exited, and so has released its locks.
                Ok(0) => break,
                Err(error) if error.kind() == ErrorKind::ConnectionReset => break,
                Ok(more) => len += more,
                Err(error) if connection::is_tick(&error) => patience.check(self.partial.len())?,
                Err(error) => return Err(broken(error)),
            }
        }
        self.report = (len == frame.len()).then(|| Report::decode(&frame));
        if let Some(report) = self.report.as_mut().filter(|_| Variant::Unreduced.is_active()) {
            report.footprint = Footprint::UNKNOWN;
        }
        self.touched.add(&self.footprint());
        self.report.and_then(|report| report.escape).map_or(Ok(()), |escape| Err(escaped(escape)))
    }

    /// Ends its session, and returns it if it is then like a new backend.
    pub fn reset(mut self) -> Result<Option<Self>> {
        if !self.is_used {
            return Ok(Some(self));
        }
        for _ in 0..MAX_CANCELS.get() {
            if self.wait().is_some_and(|wait| wait != Wait::Request) && self.unsent.is_empty() {
                self.run(&Input::new(Action::Cancel, ANY_TIME))?;
            }
        }
        if self.report.is_some_and(|it| it.wait == Wait::Request && !it.has_temporary_schema) {
            // An invalid `Execute` ends a `COPY`, and keeps the `Sync` from committing an open pipeline.
            let abort = [wire::message(b'f', b"\0"), wire::message(b'E', b"overtake\0\0\0\0\0"), wire::sync()];
            let request = [abort.concat(), wire::query("rollback"), wire::query("discard all")].concat();
            let summary =
                wire::Summary::of(&self.run(&Input { action: Action::Reset, ..Input::send(request, ANY_TIME) })?);
            if summary.status == Some(b'I') && summary.has_tag(&["DISCARD"]) {
                return Ok(Some(Self { is_used: false, ..self }));
            }
        }
        self.close().map(|()| None)
    }

    /// Ends its process, and waits for that.
    pub fn close(mut self) -> Result<()> {
        let _ = self.control.shutdown(std::net::Shutdown::Write);
        let patience = self.limits.watch(Some(self.process));
        while self.report.is_some() {
            let _ = self.socket.read_to_end(&mut self.partial);
            self.read_report(&patience)?;
        }
        Ok(())
    }
}

fn adopt(cluster: &Cluster) -> Result<UnixStream> {
    let deadline = Instant::now() + MAX_ADOPTION_TIME.get();
    while Instant::now() < deadline {
        match cluster.gate.accept() {
            Ok((control, _)) => return Ok(control),
            Err(_) => std::thread::sleep(Duration::from_micros(100)),
        }
    }
    Err(failed("the server has not loaded the library that controls it; it must link glibc dynamically"))
}

fn escaped(escape: Escape) -> Refusal {
    let (what, help) = match escape {
        Escape::Connection => (
            "connect to a server, as a foreign table, `dblink` or a subscription does",
            "give the check a local table in place of the remote one, and keep `dblink` out of the checked code",
        ),
        Escape::Program => (
            "start a program, as `COPY … PROGRAM` does",
            "run it in the setup, and send its rows with `COPY … FROM STDIN`",
        ),
    };
    let evidence = format!("a statement has tried to {what}; nothing has left the check");
    Refusal::new(Cause::Unsupported, "PostgreSQL reaches outside the check", evidence, help)
}
