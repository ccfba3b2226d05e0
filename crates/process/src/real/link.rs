//! A connection to a real server. It holds requests until they are forwarded, and replies until they are taken.

use std::collections::{BTreeMap, VecDeque};
use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};

use super::kind::{Address, RealKind};
use super::protocol::{Expect, Request};
use super::{Result, Stop};
use crate::bounds::MAX_REPLY_TIME;

pub struct Reply {
    pub bytes: Vec<u8>,
    /// `None` for a watch event or a message, and for a part of a reply.
    pub request: Option<Request>,
}

pub struct Link {
    pub address: Address,
    /// The real server's port.
    pub port: u16,
    pub held: VecDeque<Request>,
    stream: Option<TcpStream>,
    has_requests: bool,
    /// The server has closed the connection.
    is_closed: bool,
    /// The start of the next request, and of the next reply.
    partial_request: Vec<u8>,
    partial_reply: Vec<u8>,
    /// The requests without a reply, each with whether it is only a fence.
    asked: VecDeque<(Request, bool)>,
    replies: VecDeque<Reply>,
    /// The requests of an open transaction.
    queue: Vec<Vec<u8>>,
    /// Another connection, which asks the server what a script has called.
    observer: Option<Box<Link>>,
}

impl Link {
    pub fn new(address: Address, port: u16) -> Self {
        let (held, partial_request, partial_reply, asked, replies) = Default::default();
        let (stream, has_requests, is_closed, queue, observer) = Default::default();
        Self {
            address,
            port,
            held,
            stream,
            has_requests,
            is_closed,
            partial_request,
            partial_reply,
            asked,
            replies,
            queue,
            observer,
        }
    }

    pub fn kind(&self) -> &'static dyn RealKind {
        self.address.kind
    }

    /// Takes bytes from the client, and returns how many requests they complete. `order` tells when they came.
    pub fn hold(&mut self, bytes: &[u8], order: usize) -> usize {
        let (kind, before) = (self.kind(), self.held.len());
        self.partial_request.extend(bytes);
        while let Some(len) = kind.request_len(&self.partial_request) {
            let bytes = kind.without_login(self.partial_request.drain(..len).collect());
            let is_first = !std::mem::replace(&mut self.has_requests, true);
            let (expect, is_aside) = (kind.expect(&bytes), kind.is_aside(&bytes, is_first));
            self.held.push_back(Request { is_first, is_aside, order, ..Request::new(bytes, expect) });
        }
        self.held.len() - before
    }

    /// The oldest held request that concerns more than the connection.
    pub fn next_call(&self) -> Option<&Request> {
        self.held.iter().find(|request| !request.is_aside)
    }

    /// Forwards the held requests up to and including [`next_call`](Self::next_call).
    pub fn forward_call(&mut self) -> Result<()> {
        self.forward(self.held.iter().position(|request| !request.is_aside).map_or(0, |at| at + 1))
    }

    /// Sends so many held requests, and waits until the server has applied those that cannot block.
    pub fn forward(&mut self, count: usize) -> Result<()> {
        for request in self.held.drain(..count.min(self.held.len())).collect::<Vec<_>>() {
            let fence = self.kind().fence().filter(|_| request.expect == Expect::Nothing);
            let fence = fence.map(|bytes| Request { bytes, expect: Expect::Reply, ..request.clone() });
            self.send(request, false)?;
            fence.into_iter().try_for_each(|fence| self.send(fence, true))?;
            while self.asked.front().is_some_and(|(request, _)| request.expect == Expect::Reply) && !self.is_closed {
                if !self.receive(true)? && !self.is_closed {
                    let real = format!("none within {} s", MAX_REPLY_TIME.get().as_secs());
                    return Stop::unless_equal(
                        format!("the reply of {}", self.kind().simulated().title),
                        "a reply".into(),
                        real,
                    );
                }
            }
        }
        Ok(())
    }

    /// The server's counts of commands, if the request may run a script.
    fn count_calls(&mut self, request: &Request) -> Result<BTreeMap<String, u64>> {
        let (kind, address, port) = (self.kind(), self.address, self.port);
        if !kind.may_run_script(&request.bytes) {
            return Ok(BTreeMap::new());
        }
        kind.count_calls(self.observer.get_or_insert_with(|| Box::new(Self::new(address, port))))
    }

    /// Adds to a request what the server has run for it.
    fn complete(&mut self, mut request: Request, reply: &[u8]) -> Result<Request> {
        self.kind().enqueue(&mut self.queue, &mut request, reply);
        let mut calls = self.count_calls(&request)?;
        for (command, count) in &mut calls {
            *count = count.saturating_sub(request.calls.get(command).copied().unwrap_or(0));
        }
        Ok(Request { calls, ..request })
    }

    fn send(&mut self, mut request: Request, is_fence: bool) -> Result<()> {
        request.calls = self.count_calls(&request)?;
        let stream = match &mut self.stream {
            Some(stream) => stream,
            None => {
                let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port))?;
                stream.set_nodelay(true)?;
                stream.set_read_timeout(Some(MAX_REPLY_TIME.get()))?;
                stream.set_write_timeout(Some(MAX_REPLY_TIME.get()))?;
                self.stream.insert(stream)
            }
        };
        // A closed connection shows in the next read, after the replies that came before.
        let _ = stream.write_all(&request.bytes);
        if request.expect != Expect::Nothing {
            self.asked.push_back((request, is_fence));
        }
        Ok(())
    }

    /// Reads once, and returns whether anything has come.
    fn receive(&mut self, waits: bool) -> Result<bool> {
        let Some(stream) = self.stream.as_mut().filter(|_| !self.is_closed) else { return Ok(false) };
        let mut buffer = [0; 1 << 16];
        stream.set_nonblocking(!waits)?;
        let read = stream.read(&mut buffer);
        stream.set_nonblocking(false)?;
        match read {
            Ok(len @ 1..) => self.partial_reply.extend(&buffer[..len]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(false),
            _ => {
                self.is_closed = true;
                return Ok(false);
            }
        }
        let kind = self.kind();
        while let Some(len) = kind.reply_len(&self.partial_reply) {
            let bytes: Vec<_> = self.partial_reply.drain(..len).collect();
            let answered = self.asked.iter().position(|(request, _)| kind.answers(request, &bytes));
            match answered.and_then(|at| self.asked.remove(at)) {
                Some((_, true)) => {}
                asked => {
                    let request = asked.map(|(request, _)| self.complete(request, &bytes)).transpose()?;
                    self.replies.push_back(Reply { bytes, request });
                }
            }
        }
        Ok(true)
    }

    /// Whether a request waits at the server.
    pub fn is_blocked(&mut self) -> Result<bool> {
        while self.receive(false)? {}
        Ok(!self.asked.is_empty())
    }

    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Takes the real counterpart of a simulated reply. Its request is forwarded now if no step has done that, as for a
    /// handshake or a poll while time passes.
    pub fn take_like(&mut self, simulated: &[u8]) -> Result<Option<Reply>> {
        let kind = self.kind();
        loop {
            let in_lane = |reply: &Reply| kind.lane(&reply.bytes) == kind.lane(simulated);
            if let Some(at) = self.replies.iter().position(in_lane) {
                return Ok(self.replies.remove(at));
            }
            if !self.held.is_empty() && self.asked.is_empty() && !kind.is_pushed(simulated) {
                self.forward(1)?;
            } else if !self.receive(true)? {
                return Ok(None);
            }
        }
    }

    /// Takes every reply that has come.
    pub fn take_all(&mut self) -> Result<Vec<Reply>> {
        while self.receive(false)? {}
        Ok(self.replies.drain(..).collect())
    }

    /// Sends the checker's own requests, and returns the replies.
    pub fn ask_all(&mut self, requests: &[u8]) -> Result<Vec<Vec<u8>>> {
        let count = self.hold(requests, 0);
        self.forward(count)?;
        Ok(self.replies.drain(..).map(|reply| reply.bytes).collect())
    }

    pub fn ask(&mut self, request: &[u8]) -> Result<Vec<u8>> {
        let reply = self.ask_all(request)?.pop();
        reply.ok_or_else(|| Stop::server_failed(format!("{} has closed the connection", self.kind().simulated().title)))
    }
}
