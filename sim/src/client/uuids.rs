//! Maps a client's random UUIDs to its unique ids, so that clients with the same code stay symmetric.
//!
//! The form of a UUID only makes it a candidate. Its [provenance](super::provenance) decides.

use std::cell::RefCell;
use std::rc::Rc;
use std::str::from_utf8;

use overtake_recipes::Environment;

use super::context::Context;
use super::operations::Inner;
use crate::names::parse_id;

const DIGITS: usize = 32;
/// The digits before which a hyphenated UUID has a hyphen.
const HYPHENS: [usize; 4] = [8, 12, 16, 20];

/// The digits of a client's UUID and of the world's id for it.
pub(crate) type Known = [String; 2];

/// A UUID in the data.
struct Found {
    digits: String,
    /// It may be a part of a longer number, such as a hash.
    is_embedded: bool,
}

/// Replaces UUIDs with the world's ids in outgoing data.
pub(crate) fn inside(inner: &Rc<RefCell<Inner>>, frame: &mut [u8]) {
    let is_process = inner.borrow().process.is_some();
    each_uuid(frame, is_process, |Found { digits, is_embedded }| {
        if let Some([_, name]) = inner.borrow().uuids.iter().find(|known| known[0] == digits) {
            return Some(name.clone());
        }
        if is_embedded || parse_id(digits.as_bytes()).is_some() || !is_drawn(&inner.borrow(), &digits) {
            return None;
        }
        let name = Context::new(inner.clone()).unique_id().replace('-', "");
        inner.borrow_mut().uuids.push([digits, name.clone()]);
        Some(name)
    });
}

/// Restores the client's UUIDs in incoming data.
pub(crate) fn outside(inner: &mut Inner, frame: &mut [u8]) {
    each_uuid(frame, inner.process.is_some(), |Found { digits, .. }| {
        let original = inner.uuids.iter().find(|known| known[1] == digits).map(|known| known[0].clone());
        if original.is_none() {
            inner.note_received_id(digits);
        }
        original
    });
}

/// Whether the UUID gets a name. A client with its own stream of random numbers needs none.
fn is_drawn(inner: &Inner, uuid: &str) -> bool {
    inner.learnt.as_ref().is_some_and(|learnt| !learnt.draws()) && inner.has_generated(uuid)
}

impl Inner {
    /// Records an id that a server has sent, which this client has therefore not generated.
    fn note_received_id(&mut self, digits: String) {
        match self.learnt.as_ref().filter(|learnt| learnt.is_setup()) {
            Some(setup) => setup.provenance.note_in_setup(&digits),
            None => _ = self.received_ids.insert(digits),
        }
    }

    /// Whether the client has generated this id that it sends. A setup has one run, so all of its ids are constants.
    pub(super) fn has_generated(&self, digits: &str) -> bool {
        let Some(learnt) = &self.learnt else { return false };
        if learnt.is_setup() {
            learnt.provenance.note_in_setup(digits);
            return false;
        }
        let seeds = [self.numbers_of_imports.unwrap_or(self.numbers), self.numbers];
        !self.received_ids.contains(digits) && learnt.provenance.is_generated(digits, seeds)
    }
}

/// The position of a digit in a UUID.
fn position(digit: usize, has_hyphens: bool) -> usize {
    digit + if has_hyphens { HYPHENS.iter().filter(|before| **before <= digit).count() } else { 0 }
}

/// Replaces each UUID for which `other` returns a substitute.
///
/// Hosted Rust code gets most of its ids as random bytes, so only hyphenated UUIDs of version 4 count there. For a
/// process, so do those of version 1 and those without hyphens.
fn each_uuid(frame: &mut [u8], is_process: bool, mut other: impl FnMut(Found) -> Option<String>) {
    let is_digit = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let mut at = 0;
    while at + DIGITS <= frame.len() {
        let has_hyphens = frame[at + HYPHENS[0]] == b'-';
        let digit = |digit: usize| frame.get(at + position(digit, has_hyphens));
        let len = position(DIGITS, has_hyphens);
        let is_uuid = (has_hyphens || is_process)
            && digit(12).is_some_and(|version| *version == b'4' || is_process && *version == b'1')
            && digit(16).is_some_and(|variant| b"89ab".contains(variant))
            && (0..DIGITS).all(|at| digit(at).is_some_and(is_digit))
            && (!has_hyphens || HYPHENS.iter().all(|before| frame[at + position(*before, true) - 1] == b'-'));
        let substitute = is_uuid.then(|| {
            let digits: Vec<u8> = (0..DIGITS).filter_map(digit).copied().collect();
            let is_embedded = !has_hyphens && frame[..at].last().into_iter().chain(frame.get(at + len)).any(is_digit);
            other(Found { digits: from_utf8(&digits).expect("digits").into(), is_embedded })
        });
        let Some(substitute) = substitute.flatten() else {
            at += 1;
            continue;
        };
        substitute.bytes().enumerate().for_each(|(digit, byte)| frame[at + position(digit, has_hyphens)] = byte);
        at += len;
    }
}
