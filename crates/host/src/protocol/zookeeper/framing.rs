//! Splits both directions of a ZooKeeper connection into frames, writes requests and reads replies.
//!
//! Every frame here includes its length.

use bytes::BufMut;

use super::reply::HEADER;
pub use super::reply::framed;
use super::wire::{self, Connect};
pub use super::wire::{EVENT_XID, op};

pub fn request_len(bytes: &[u8]) -> Option<usize> {
    wire::declared_len(bytes).filter(|len| *len <= bytes.len())
}

pub fn reply_len(bytes: &[u8]) -> Option<usize> {
    request_len(bytes)
}

/// A handshake has its protocol version there, which is 0.
pub fn xid(frame: &[u8]) -> i32 {
    Reader::at(frame, 4).int()
}

pub fn opcode(request: &[u8]) -> i32 {
    Reader::at(request, 8).int()
}

/// The first field of a request, which for most operations is a path.
pub fn path(request: &[u8]) -> &[u8] {
    Reader::at(request, 12).buffer()
}

pub fn error_code(reply: &[u8]) -> i32 {
    Reader::at(reply, HEADER - 4).int()
}

pub fn request(xid: i32, op: i32, body: &[u8]) -> Vec<u8> {
    framed(&[&xid.to_be_bytes(), &op.to_be_bytes(), body].concat())
}

/// The id and the password of a session. The default asks for a new one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Session(i64, [u8; 16]);

impl Session {
    fn new(id: i64, password: &[u8]) -> Option<Self> {
        Some(Self(id, password.try_into().ok()?)).filter(|_| id != 0)
    }

    /// The session that a handshake wants to resume.
    pub fn wanted(handshake: &[u8]) -> Option<Self> {
        let connect = read_handshake(handshake)?;
        Self::new(connect.session, &connect.password)
    }

    /// The session that the reply to a handshake grants.
    pub fn granted(reply: &[u8]) -> Option<Self> {
        let mut reader = Reader::at(reply, 12);
        Self::new(i64::from_be_bytes(reader.take()), reader.buffer())
    }

    /// The session's id.
    pub fn id(&self) -> i64 {
        self.0
    }

    /// A handshake for this session, which asks for the longest timeout.
    pub fn handshake(&self) -> Vec<u8> {
        // The protocol version and the last zxid.
        let mut out = vec![0; 12];
        out.put_i32(i32::MAX);
        out.put_i64(self.0);
        out.extend(framed(&self.1));
        // Whether a read-only server would do.
        out.put_u8(0);
        framed(&out)
    }
}

fn read_handshake(handshake: &[u8]) -> Option<Connect> {
    Connect::read(handshake.get(4..)?).ok()
}

/// If the reply grants a session, gives it the timeout that a simulated server would grant.
pub fn renegotiate_timeout(handshake: &[u8], reply: &mut [u8]) {
    if let Some(connect) = read_handshake(handshake).filter(|_| Session::granted(reply).is_some()) {
        reply[8..12].copy_from_slice(&connect.negotiated_timeout().to_be_bytes());
    }
}

/// The fields of a Stat that do not depend on a server's history.
pub struct Stat {
    pub version: i32,
    pub is_ephemeral: bool,
}

/// Reads the fields of a frame. Those beyond its end are zero.
pub struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn at(frame: &'a [u8], offset: usize) -> Self {
        Self(frame.get(offset..).unwrap_or_default())
    }

    /// Starts after the header of a reply.
    pub fn body(reply: &'a [u8]) -> Self {
        Self::at(reply, HEADER)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn take<const N: usize>(&mut self) -> [u8; N] {
        self.0.split_off(..N.min(self.0.len())).and_then(|bytes| bytes.try_into().ok()).unwrap_or([0; N])
    }

    pub fn int(&mut self) -> i32 {
        i32::from_be_bytes(self.take())
    }

    pub fn buffer(&mut self) -> &'a [u8] {
        wire::buffer(&mut self.0).ok().flatten().unwrap_or_default()
    }

    pub fn stat(&mut self) -> Stat {
        let (_zxids_and_times, version, _other_versions) = (self.take::<32>(), self.int(), self.take::<8>());
        let (owner, _sizes_and_zxid) = (self.take::<8>(), self.take::<16>());
        Stat { version, is_ephemeral: owner != [0; 8] }
    }

    /// The operation of the next member of a multi, or `None` after the last.
    pub fn member(&mut self) -> Option<i32> {
        let (op, [is_done], _error) = (self.int(), self.take(), self.int());
        (is_done == 0 && op != 0).then_some(op)
    }
}

#[cfg(test)]
mod tests {
    use super::super::wire::Frame;
    use super::*;
    use crate::proptests::assert_frames;

    #[test]
    fn a_granted_session_can_be_resumed() {
        let mut reply = Connect::answer(1, 7, &wire::password(7));
        let session = Session::granted(&reply).unwrap();
        assert_eq!(Session::wanted(&session.handshake()), Some(session.clone()));
        assert_eq!(Session::wanted(&Session::default().handshake()), None);
        renegotiate_timeout(&session.handshake(), &mut reply);
        assert_eq!(reply, Connect::answer(40_000, 7, &wire::password(7)));
    }

    #[test]
    fn headers_are_read_as_the_server_reads_and_writes_them() {
        let sync = request(3, op::SYNC, &framed(b"/a"));
        let reply = Frame::read(&sync[4..]).unwrap().error(9, -101);
        assert_frames(request_len, &[&sync, &reply]);
        assert_eq!((xid(&sync), opcode(&sync), path(&sync)), (3, op::SYNC, &b"/a"[..]));
        assert_eq!((xid(&reply), error_code(&reply)), (3, -101));
        assert!(Reader::body(&reply).is_empty());
    }
}
