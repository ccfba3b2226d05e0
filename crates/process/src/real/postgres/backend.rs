//! A connection to the stock server, and the process that serves it.
//!
//! A backend that waits is stopped with `SIGSTOP` until the trace lets it go on. The server then behaves as on a busy
//! machine: it grants the lock, but the statement resumes only in its own step. `deadlock_timeout` also takes effect
//! only then, so the victim of a deadlock is the one that the trace has chosen.

use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::time::Instant;

use overtake_postgres::bounds::MAX_STATEMENT_TIME;
use overtake_postgres::stock::{Stock, Wait};
use overtake_postgres::wire::{self, Fields};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, Signal, kill_process};

use super::requests::{Kind, Request};
use crate::bounds::MAX_REPLY_TIME;
use crate::real::{Result, Stop};

/// How often the server is asked whether a silent backend waits.
const POLL_PERIOD: Timespec = Timespec { tv_sec: 0, tv_nsec: 2_000_000 };

const TRANSACTION_CONTROL: [&str; 5] = ["begin", "start", "commit", "rollback", "call"];

/// What ends the reply to a request, apart from the end of the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Byte,
    Ready,
    /// So many more messages of the extended protocol are answered, or one fails.
    Answers(usize),
    Exit,
}

pub struct Backend {
    /// `None` once the backend has exited.
    stream: Option<UnixStream>,
    pub process: Option<u32>,
    /// The messages that the client has not been given.
    pub inbox: VecDeque<Vec<u8>>,
    /// Why it is stopped.
    pub wait: Option<Wait>,
    /// `None` if no request is in progress.
    end: Option<End>,
    unsent: VecDeque<u8>,
    partial: Vec<u8>,
    /// A message of the extended protocol has failed, so the server ignores all others up to a `Sync`.
    is_skipping: bool,
    is_in_simple_query: bool,
    /// The transaction status of its last reply.
    status: u8,
    /// The checker has begun a transaction for a request that would have its own.
    pub is_bracketed: bool,
}

impl Backend {
    pub fn connect(stock: &Stock) -> Result<Self> {
        let stream = stock.connect()?;
        stream.set_nonblocking(true)?;
        let (process, inbox, wait, end, unsent, partial, is_skipping, is_in_simple_query) = Default::default();
        let (stream, status, is_bracketed) = (Some(stream), b'I', false);
        Ok(Self {
            stream,
            process,
            inbox,
            wait,
            end,
            unsent,
            partial,
            is_skipping,
            is_in_simple_query,
            status,
            is_bracketed,
        })
    }

    pub fn is_busy(&self) -> bool {
        self.end.is_some()
    }

    pub fn has_exited(&self) -> bool {
        self.stream.is_none()
    }

    /// Begins a request, which [`run`](Self::run) completes.
    pub fn send(&mut self, Request { kind, bytes }: Request) {
        let answers = || wire::split(&bytes).filter(|(kind, _)| b"PBDEC".contains(kind)).count();
        let end = match kind {
            Kind::Negotiation => End::Byte,
            Kind::Cancel | Kind::Messages(b'X') => End::Exit,
            Kind::Messages(b'H') if !self.is_skipping => End::Answers(answers()),
            Kind::Messages(b'c' | b'f') if self.is_in_simple_query => End::Ready,
            Kind::Messages(b'H' | b'c' | b'f') => End::Answers(0),
            Kind::Startup | Kind::Messages(_) => End::Ready,
        };
        self.is_in_simple_query |= kind == Kind::Messages(b'Q');
        self.end = Some(end).filter(|end| *end != End::Answers(0) && !self.has_exited());
        self.unsent.extend(bytes);
    }

    /// Runs the request until it ends, or until it has a wait for which `stops` holds.
    pub fn run(&mut self, stock: &mut Stock, stops: impl Fn(Wait) -> bool) -> Result<()> {
        self.resume();
        let (mut last_work, begun) = (Instant::now(), Instant::now());
        while self.is_busy() || !self.unsent.is_empty() && !self.has_exited() {
            if self.transfer(true)? {
                continue;
            }
            match self.process.map(|process| stock.wait_of(process)).transpose()?.flatten() {
                Some(wait) if stops(wait) => {
                    self.signal(Signal::STOP);
                    self.wait = Some(wait);
                    // A timer may have ended the wait before the signal came.
                    self.drain()?;
                    break;
                }
                Some(_) if last_work.elapsed() > MAX_REPLY_TIME.get() => return Err(still_waits()),
                Some(_) => {}
                None if begun.elapsed() > MAX_STATEMENT_TIME.get() => {
                    let seconds = MAX_STATEMENT_TIME.get().as_secs();
                    return Err(Stop::server_failed(format!("PostgreSQL has not ended a request within {seconds} s")));
                }
                None => last_work = Instant::now(),
            }
        }
        if !self.is_busy() {
            self.resume();
        }
        Ok(())
    }

    /// Makes the implicit transaction of this request an explicit one, which can stop before its commit.
    pub fn bracket(&mut self, stock: &mut Stock, next: &Request) -> Result<()> {
        let mut words = next.bytes.split(|byte| !byte.is_ascii_alphabetic() && *byte != b'_');
        let is_control = |word: &[u8]| TRANSACTION_CONTROL.iter().any(|it| word.eq_ignore_ascii_case(it.as_bytes()));
        let is_whole = matches!(next.kind, Kind::Messages(b'Q' | b'S'));
        if self.status == b'I' && !self.is_busy() && is_whole && !words.any(is_control) {
            self.is_bracketed = true;
            self.execute(stock, "begin", b"A")?;
        }
        Ok(())
    }

    /// Commits that transaction. The client gets the reply that it would have got without it.
    pub fn end_bracket(&mut self, stock: &mut Stock) -> Result<()> {
        if std::mem::take(&mut self.is_bracketed) && !self.has_exited() {
            self.inbox.pop_back();
            self.execute(stock, "commit", b"AEZ")?;
        }
        Ok(())
    }

    /// Runs a statement without touching the client's own, and keeps the messages of these types.
    fn execute(&mut self, stock: &mut Stock, sql: &str, kept: &[u8]) -> Result<()> {
        let messages = [
            wire::message(b'C', b"Sovertake\0"),
            wire::message(b'P', format!("overtake\0{sql}\0\0\0").as_bytes()),
            wire::message(b'B', b"\0overtake\0\0\0\0\0\0\0"),
            wire::message(b'E', &[0; 5]),
            wire::message(b'S', &[]),
        ];
        let before = self.inbox.len();
        self.send(Request { kind: Kind::Messages(b'S'), bytes: messages.concat() });
        self.run(stock, |_| false)?;
        let replies = self.inbox.split_off(before);
        self.inbox.extend(replies.into_iter().filter(|message| kept.contains(&message[0])));
        Ok(())
    }

    /// Takes what has come so far.
    pub fn drain(&mut self) -> Result<()> {
        while self.transfer(false)? {}
        Ok(())
    }

    /// Waits for what the server sends by itself, and returns whether the condition has come to hold.
    pub fn listen(&mut self, is_enough: impl Fn(&Self) -> bool) -> Result<bool> {
        let begun = Instant::now();
        while !is_enough(self) && !self.has_exited() && begun.elapsed() < MAX_REPLY_TIME.get() {
            self.transfer(true)?;
        }
        Ok(is_enough(self))
    }

    /// Ends the connection. Its locks are free on return, because the server's end is open until the process exits.
    pub fn close(&mut self) -> Result<()> {
        self.unsent.clear();
        self.stream.iter().for_each(|stream| _ = stream.shutdown(Shutdown::Write));
        self.resume();
        if self.listen(Self::has_exited)? { Ok(()) } else { Err(still_waits()) }
    }

    fn resume(&mut self) {
        if self.wait.take().is_some() {
            self.signal(Signal::CONT);
        }
    }

    /// The id cannot belong to another process while the connection is open.
    fn signal(&self, signal: Signal) {
        let process = self.process.filter(|_| !self.has_exited()).and_then(|id| Pid::from_raw(id.try_into().ok()?));
        process.into_iter().for_each(|process| _ = kill_process(process, signal));
    }

    /// Writes and reads once, and returns whether that has moved anything.
    fn transfer(&mut self, waits: bool) -> Result<bool> {
        let Some(mut stream) = self.stream.as_ref() else { return Ok(false) };
        let has_unsent = !self.unsent.is_empty();
        if waits {
            let flags = if has_unsent { PollFlags::IN | PollFlags::OUT } else { PollFlags::IN };
            let _ = poll(&mut [PollFd::new(stream, flags)], Some(&POLL_PERIOD));
        }
        // A closed connection shows in the read, after the messages that came before.
        let written = if has_unsent { stream.write(self.unsent.as_slices().0).unwrap_or(0) } else { 0 };
        self.unsent.drain(..written);
        let mut buffer = [0; 1 << 16];
        match stream.read(&mut buffer) {
            Ok(len @ 1..) => self.partial.extend(&buffer[..len]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                return Ok(written > 0);
            }
            Err(error) if error.kind() != ErrorKind::ConnectionReset => return Err(error.into()),
            _ => (self.stream, self.end) = (None, None),
        }
        if self.end.take_if(|end| *end == End::Byte).is_some() {
            self.inbox.push_back(self.partial.drain(..1).collect());
        }
        while let Some(len) = wire::message_len(&self.partial) {
            let message: Vec<_> = self.partial.drain(..len).collect();
            self.follow(message[0], &message[5..]);
            self.inbox.push_back(message);
        }
        Ok(true)
    }

    fn follow(&mut self, kind: u8, body: &[u8]) {
        match kind {
            b'K' => self.process = Fields(body).integer(),
            b'E' => self.is_skipping = true,
            b'Z' => (self.is_skipping, self.is_in_simple_query, self.status) = (false, false, body[0]),
            _ => {}
        }
        self.end = match (self.end, kind) {
            // After `CopyInResponse`, it is the client's turn.
            (Some(End::Ready), b'Z' | b'G') | (Some(End::Answers(_)), b'E' | b'G') => None,
            (Some(End::Answers(count)), _) if b"123TnCIs".contains(&kind) => {
                (count > 1).then(|| End::Answers(count - 1))
            }
            (end, _) => end,
        };
    }
}

impl Drop for Backend {
    /// The server would take seconds to kill a stopped process.
    fn drop(&mut self) {
        self.resume();
    }
}

fn still_waits() -> Stop {
    let seconds = MAX_REPLY_TIME.get().as_secs();
    Stop::Unforceable(format!("PostgreSQL's timers follow the real clock, and none has ended a wait in {seconds} s"))
}
