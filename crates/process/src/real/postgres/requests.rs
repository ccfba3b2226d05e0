//! Splits what a client sends into the requests that are the calls of a trace.

use std::collections::VecDeque;

use overtake_postgres::wire::{self, CANCEL, Fields, GSSAPI, TLS};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// It asks for encryption. The reply is one byte, and the trace has no step for it.
    Negotiation,
    Startup,
    Cancel,
    /// The messages up to one of this type, after which the client may wait.
    Messages(u8),
}

pub struct Request {
    pub kind: Kind,
    pub bytes: Vec<u8>,
}

#[derive(Default)]
pub struct Requests {
    pub held: VecDeque<Request>,
    partial: Vec<u8>,
    has_started: bool,
}

impl Requests {
    /// Takes bytes from the client, and returns how many requests they complete.
    pub fn hold(&mut self, bytes: &[u8]) -> usize {
        let before = self.held.len();
        self.partial.extend(bytes);
        while let Some((kind, len)) = self.first() {
            self.has_started |= kind == Kind::Startup;
            self.held.push_back(Request { kind, bytes: self.partial.drain(..len).collect() });
        }
        self.held.len() - before
    }

    fn first(&self) -> Option<(Kind, usize)> {
        if self.has_started {
            return wire::first_request(&self.partial).map(|(len, last)| (Kind::Messages(last), len));
        }
        let mut fields = Fields(&self.partial);
        let len = Some(fields.integer()?.max(8) as usize).filter(|len| *len <= self.partial.len())?;
        match fields.integer()? {
            TLS | GSSAPI => Some((Kind::Negotiation, len)),
            CANCEL => Some((Kind::Cancel, len)),
            _ => Some((Kind::Startup, len)),
        }
    }
}
