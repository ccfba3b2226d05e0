//! Ids that a library makes of random numbers. To the search each is a unique id of its client, like those that a program draws from its context:
//! so clients that run the same code stay interchangeable.

use std::cell::RefCell;
use std::rc::Rc;
use std::str::from_utf8;

use overtake_recipes::Environment;

use super::context::Context;
use super::operations::Inner;
use crate::names::is_unique_id;

/// The length of a UUID as a text.
const LEN: usize = 36;

/// An id by the name that its program gives it, and by that of the world, which is equally long.
pub(crate) type Known = [String; 2];

/// Puts the world's names into what a program sends or shows.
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

/// Puts a program's own names into what it is told.
pub(crate) fn outside(inner: &Inner, frame: &mut [u8]) {
    each_uuid(frame, |uuid| Some(inner.uuids.iter().find(|known| known[1] == uuid)?[0].clone()));
}

/// Whether the program has made it of random numbers, rather than that it stands in its code.
fn is_drawn(inner: &Inner, uuid: &str) -> bool {
    inner.learnt.as_ref().is_some_and(|learnt| !learnt.draws() && learnt.is_drawn(uuid, inner.numbers))
}

/// Puts another in place of each UUID of random numbers (version 4).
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
