//! What the gate must know about the requests and replies of a server.

use std::collections::BTreeMap;

use super::Result;
use super::link::Link;

#[derive(Clone, Debug)]
pub struct Request {
    pub bytes: Vec<u8>,
    pub is_first: bool,
    pub expect: Expect,
    /// It concerns only the connection, and has no step.
    pub is_aside: bool,
    /// Orders the requests on all connections of a client.
    pub order: usize,
    /// Once it has ended a transaction, the requests that the server had queued for it.
    pub queued: Vec<Vec<u8>>,
    /// Once it may have run a script, how often the server has executed each command meanwhile.
    pub calls: BTreeMap<String, u64>,
}

impl Request {
    pub fn new(bytes: Vec<u8>, expect: Expect) -> Self {
        Self { bytes, is_first: false, expect, is_aside: false, order: 0, queued: Vec::new(), calls: BTreeMap::new() }
    }
}

/// What a client takes its server for.
pub struct Expected {
    /// The port to which it has connected.
    pub port: u16,
    pub replica_set: Option<String>,
}

/// How a real reply relates to the simulated one, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Likeness {
    Same,
    /// They differ in a way that the server may be free to choose, for this reason.
    Undecidable(&'static str),
    Different,
}

/// What follows a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expect {
    /// One reply, at once.
    Reply,
    /// One reply, for which the server may have to wait.
    LateReply,
    /// No frame that [answers](Protocol::answers) it.
    Nothing,
}

/// The wire protocol of a [kind](super::kind::RealKind) of server. `overtake_host::framing` has its parsers.
pub trait Protocol {
    /// The length of the first request, once all of it is there.
    fn request_len(&self, bytes: &[u8]) -> Option<usize>;
    /// The same for a frame from the server.
    fn reply_len(&self, bytes: &[u8]) -> Option<usize>;
    /// The request for a real server, which has no users.
    fn without_login(&self, request: Vec<u8>) -> Vec<u8> {
        request
    }
    fn expect(&self, request: &[u8]) -> Expect;
    fn is_aside(&self, _request: &[u8], _is_first: bool) -> bool {
        false
    }
    /// Whether the simulated server applies the request in several calls.
    fn is_batch(&self, _request: &[u8]) -> bool {
        false
    }
    /// A request without effect, whose reply shows that those before it are applied.
    fn fence(&self) -> Option<Vec<u8>> {
        None
    }
    /// Whether the frame can be the reply to this request.
    fn answers(&self, request: &Request, reply: &[u8]) -> bool;
    /// Whether the server sends this frame without a request.
    fn is_pushed(&self, _reply: &[u8]) -> bool {
        false
    }
    /// Frames in different lanes may overtake each other.
    fn lane(&self, _reply: &[u8]) -> i32 {
        0
    }
    /// The part of a frame on which a simulated and a real server must agree.
    fn describe(&self, request: Option<&Request>, reply: &[u8]) -> String;
    fn compare(&self, request: &Request, simulated: &[u8], real: &[u8]) -> Likeness {
        let is_same = self.describe(Some(request), simulated) == self.describe(Some(request), real);
        if is_same { Likeness::Same } else { Likeness::Different }
    }
    /// Follows the `queue` of a connection's transaction, and hands it to the request that ends it.
    fn enqueue(&self, _queue: &mut Vec<Vec<u8>>, _request: &mut Request, _reply: &[u8]) {}
    /// Whether the reply can contain those of commands that the request does not name.
    fn may_run_script(&self, _request: &[u8]) -> bool {
        false
    }
    /// How often the server has executed each command so far.
    fn count_calls(&self, _admin: &mut Link) -> Result<BTreeMap<String, u64>> {
        Ok(BTreeMap::new())
    }
    /// Hides how the real server was set up from a client.
    fn disguise(&self, _request: &Request, reply: Vec<u8>, _expected: &Expected) -> Vec<u8> {
        reply
    }
}
