//! Maps a client's random UUIDs to its unique ids, so that clients with the same code stay symmetric.

use std::cell::RefCell;
use std::rc::Rc;
use std::str::from_utf8;

use overtake_recipes::Environment;

use super::context::Context;
use super::operations::Inner;
use crate::names::is_unique_id;

/// The length of a hyphenated UUID.
const LEN: usize = 36;

/// A client's UUID and the world's id for it. They have the same length.
pub(crate) type Known = [String; 2];

/// Replaces UUIDs with the world's ids in outgoing data.
pub(crate) fn inside(inner: &Rc<RefCell<Inner>>, frame: &mut [u8]) {
    each_uuid(frame, |uuid| {
        if let Some([_, name]) = inner.borrow().uuids.iter().find(|known| known[0] == uuid) {
            return Some(name.clone());
        }
        if is_unique_id(uuid) || !is_drawn(&inner.borrow(), uuid) {
            return None;
        }
        let name = Context::new(inner.clone()).unique_id();
        inner.borrow_mut().uuids.push([uuid.into(), name.clone()]);
        Some(name)
    });
}

/// Restores the client's UUIDs in incoming data.
pub(crate) fn outside(inner: &Inner, frame: &mut [u8]) {
    each_uuid(frame, |uuid| Some(inner.uuids.iter().find(|known| known[1] == uuid)?[0].clone()));
}

/// Whether the UUID is random rather than a constant in the code.
fn is_drawn(inner: &Inner, uuid: &str) -> bool {
    inner.learnt.as_ref().is_some_and(|learnt| !learnt.draws() && learnt.is_drawn(uuid, inner.numbers))
}

/// Replaces each version 4 UUID for which `other` returns a substitute.
fn each_uuid(frame: &mut [u8], mut other: impl FnMut(&str) -> Option<String>) {
    let is_uuid = |bytes: &[u8]| {
        bytes.iter().enumerate().all(|(at, byte)| match at {
            8 | 13 | 18 | 23 => *byte == b'-',
            14 => *byte == b'4',
            19 => matches!(byte, b'8' | b'9' | b'a' | b'b'),
            _ => matches!(byte, b'0'..=b'9' | b'a'..=b'f'),
        })
    };
    let mut at = 0;
    while at + LEN <= frame.len() {
        let uuid = &mut frame[at..at + LEN];
        if !is_uuid(uuid) {
            at += 1;
            continue;
        }
        if let Some(other) = other(from_utf8(uuid).expect("digits")) {
            uuid.copy_from_slice(other.as_bytes());
        }
        at += LEN;
    }
}
