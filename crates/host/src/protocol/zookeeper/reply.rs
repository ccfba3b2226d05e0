//! Encodes replies and watch events.

use bytes::BufMut;
use overtake_recipes::{EventKind, Stat, ZkError};
use overtake_sim::names::Text;
use overtake_sim::zookeeper::{MultiResult, Request, Response};

use super::wire::{Acl, Ask, Connect, EVENT_XID, Frame, Kept, op};

/// The length, xid, zxid and error code in front of a reply's body.
pub const HEADER: usize = 20;

impl Connect {
    /// The answer. A session that is over has the number 0.
    pub fn answer(timeout: i32, session: i64, password: &[u8; 16]) -> Vec<u8> {
        let mut out = Vec::new();
        out.put_i32(0);
        out.put_i32(if session == 0 { 0 } else { timeout });
        out.put_i64(session);
        put_buffer(&mut out, if session == 0 { &[0; 16] } else { password });
        // Whether the server takes no writes.
        out.put_u8(0);
        framed(&out)
    }
}

impl Frame {
    /// The reply to a request. `stat` builds a Stat as this client sees it, with the node's creation and modification
    /// times.
    pub fn answer(
        &self,
        zxid: i64,
        answer: &Result<Response, ZkError>,
        stat: impl Fn(&Kept) -> (Stat, [i64; 2]),
    ) -> Vec<u8> {
        let mut out = Vec::new();
        let put_stat = |out: &mut Vec<u8>, kept: &Kept| {
            let (stat, times) = stat(kept);
            put_stat(out, &stat, times);
        };
        match answer {
            Err(error) => return self.error(zxid, code(*error)),
            Ok(Response::Exists(None)) => return self.error(zxid, code(ZkError::NoNode)),
            Ok(Response::Exists(Some(stat)) | Response::Set(stat)) => put_stat(&mut out, stat),
            Ok(Response::Created(path)) => put_text(&mut out, *path),
            Ok(Response::Created2(path, stat)) => {
                put_text(&mut out, *path);
                put_stat(&mut out, stat);
            }
            Ok(Response::Data(data, stat)) => {
                match data {
                    Some(data) => put_buffer(&mut out, &data.to_bytes()),
                    None => out.put_i32(-1),
                }
                put_stat(&mut out, stat);
            }
            Ok(Response::Children(names)) => put_names(&mut out, names),
            Ok(Response::Children2(names, stat)) => {
                put_names(&mut out, names);
                put_stat(&mut out, stat);
            }
            Ok(Response::Multi(results)) => {
                for (op, result) in self.members.iter().zip(results) {
                    match result {
                        // As if it were a plain create: the Stat is missing before 3.8.2.
                        MultiResult::Created(path) => {
                            put_member(&mut out, op::CREATE, 0);
                            put_text(&mut out, *path);
                        }
                        MultiResult::Set(stat) => {
                            put_member(&mut out, *op, 0);
                            put_stat(&mut out, stat);
                        }
                        MultiResult::Done => put_member(&mut out, *op, 0),
                    }
                }
                put_end(&mut out);
            }
            Ok(Response::Refused(members)) => {
                for error in members {
                    let code = error.map_or(0, code);
                    put_member(&mut out, op::ERROR, code);
                    out.put_i32(code);
                }
                put_end(&mut out);
            }
            // Its body repeats the code of the header.
            Ok(Response::Done) if matches!(self.ask, Ask::Request(Request::AddWatch { .. })) => out.put_i32(0),
            Ok(Response::Done | Response::Opened(_)) => self.synced.iter().for_each(|path| put_text(&mut out, *path)),
        }
        reply(self.xid, zxid, 0, &out)
    }

    /// The answer to a request for a node's list, or (without one) to a change of it.
    pub fn acl_answer(&self, zxid: i64, acls: Option<&[Acl]>, stat: &Stat, times: [i64; 2]) -> Vec<u8> {
        let mut out = Vec::new();
        if let Some(acls) = acls {
            out.put_i32(acls.len() as i32);
            for acl in acls {
                out.put_i32(acl.permissions.into());
                put_buffer(&mut out, acl.scheme.as_bytes());
                put_buffer(&mut out, acl.id.as_bytes());
            }
        }
        put_stat(&mut out, stat, times);
        reply(self.xid, zxid, 0, &out)
    }

    /// An answer without a body.
    pub fn error(&self, zxid: i64, code: i32) -> Vec<u8> {
        reply(self.xid, zxid, code, &[])
    }

    /// The reply to a read-only multi, whose members succeed or fail independently.
    pub fn multi_read_answer(
        &self,
        zxid: i64,
        results: &[Result<Response, ZkError>],
        stat: impl Fn(&Kept) -> (Stat, [i64; 2]),
    ) -> Vec<u8> {
        let mut out = Vec::new();
        for (op, result) in self.members.iter().zip(results) {
            if let Err(error) = result {
                put_member(&mut out, op::ERROR, code(*error));
                out.put_i32(code(*error));
            } else {
                put_member(&mut out, *op, 0);
                out.put_slice(&self.answer(zxid, result, &stat)[HEADER..]);
            }
        }
        put_end(&mut out);
        reply(self.xid, zxid, 0, &out)
    }
}

/// Rejects a request that may not have been parsed.
pub fn unimplemented(request: &[u8], zxid: i64) -> Vec<u8> {
    let xid = request.first_chunk().map_or(0, |xid| i32::from_be_bytes(*xid));
    reply(xid, zxid, UNIMPLEMENTED, &[])
}

/// An event of a watch.
pub fn event(kind: EventKind, path: &str) -> Vec<u8> {
    const CONNECTED: i32 = 3;
    let mut out = Vec::new();
    out.put_i32(match kind {
        EventKind::Created => 1,
        EventKind::Deleted => 2,
        EventKind::DataChanged => 3,
        EventKind::ChildrenChanged => 4,
    });
    out.put_i32(CONNECTED);
    put_buffer(&mut out, path.as_bytes());
    reply(EVENT_XID, -1, 0, &out)
}

fn reply(xid: i32, zxid: i64, error: i32, body: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(16 + body.len());
    out.put_i32(xid);
    out.put_i64(zxid);
    out.put_i32(error);
    out.put_slice(body);
    framed(&out)
}

/// A frame or a buffer: the bytes after their length.
pub fn framed(record: &[u8]) -> Vec<u8> {
    let mut frame = Vec::with_capacity(4 + record.len());
    put_buffer(&mut frame, record);
    frame
}

fn put_buffer(out: &mut Vec<u8>, buffer: &[u8]) {
    out.put_i32(buffer.len() as i32);
    out.put_slice(buffer);
}

fn put_text(out: &mut Vec<u8>, text: Text) {
    put_buffer(out, text.full().as_bytes());
}

fn put_names(out: &mut Vec<u8>, names: &[Text]) {
    out.put_i32(names.len() as i32);
    names.iter().for_each(|name| put_text(out, *name));
}

fn put_member(out: &mut Vec<u8>, op: i32, error: i32) {
    out.put_i32(op);
    out.put_u8(0);
    out.put_i32(error);
}

fn put_end(out: &mut Vec<u8>) {
    out.put_i32(-1);
    out.put_u8(1);
    out.put_i32(-1);
}

fn put_stat(out: &mut Vec<u8>, stat: &Stat, times: [i64; 2]) {
    out.put_i64(stat.czxid);
    out.put_i64(stat.mzxid);
    times.into_iter().for_each(|time| out.put_i64(time));
    out.put_i32(stat.version);
    out.put_i32(stat.cversion);
    out.put_i32(stat.aversion);
    out.put_i64(stat.ephemeral_owner);
    out.put_i32(stat.data_length);
    out.put_i32(stat.num_children);
    out.put_i64(stat.pzxid);
}

/// An operation that is not offered.
const UNIMPLEMENTED: i32 = -6;
/// What the client says of itself is not believed.
pub const AUTH_FAILED: i32 = -115;

pub fn code(error: ZkError) -> i32 {
    match error {
        ZkError::RuntimeInconsistency => -2,
        ZkError::ConnectionLoss => -4,
        ZkError::Unimplemented => UNIMPLEMENTED,
        ZkError::BadArguments => -8,
        ZkError::NoNode => -101,
        ZkError::NoAuth => -102,
        ZkError::BadVersion => -103,
        ZkError::NoChildrenForEphemerals => -108,
        ZkError::NodeExists => -110,
        ZkError::NotEmpty => -111,
        ZkError::SessionExpired => -112,
        ZkError::InvalidAcl => -114,
        ZkError::SessionMoved => -118,
        ZkError::NoWatcher => -121,
    }
}
