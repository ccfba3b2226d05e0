//! Heap snapshots by conservative tracing, as in the Boehm-Demers-Weiser collector.
//!
//! The walk starts at a model's tasks and follows every word that looks like a pointer into the arena. Ids (sequence
//! numbers, zxids, owners) are recorded separately, so two histories that leave the model in the same state up to
//! renaming have equal snapshots. Every word counts in full, because a small value may have overwritten part of a stale
//! pointer. Statics, other threads and C allocations are not reached; the automaton detects a dependence on them.

#[cfg(test)]
mod tests;

use std::sync::LazyLock;

use overtake_platform::allocator::arena::{self, Pointee};
use overtake_platform::memory::CAN_READ_PADDING;
use rustc_hash::{FxBuildHasher, FxHashSet};

use crate::names::{FIRST_SEQ, OwnerId, parse_id, session_number, slot_of};

/// An id found in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Value {
    /// A sequence number.
    Seq(i32),
    /// A transaction number.
    Zxid(u32),
    /// A session or unique id.
    OwnerId(OwnerId),
}

/// A snapshot of the memory that a model can reach. Entries are keyed by their location in the run's chunk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Image {
    /// The non-zero words, with pointers replaced by offsets and ids masked.
    pub words: Vec<(u64, u64)>,
    /// The ids, in traversal order.
    pub names: Vec<(u64, Value)>,
}

/// The ids that may occur in a model's memory.
#[derive(Clone, Debug, Default)]
pub(crate) struct Known {
    /// Sequence numbers in ascending order, each with whether the model can still hold it. The others are stale
    /// simulator data.
    pub seq: Vec<(i32, bool)>,
    /// Transaction numbers, likewise.
    pub zxid: Vec<(u32, bool)>,
    /// The slots of the owners of sessions and unique ids, likewise.
    pub owners: Vec<(usize, bool)>,
}

/// The initial capacity of a walk, which avoids reallocation for most models.
const TYPICAL_BLOCKS: usize = 48;
/// The mask that replaces an id.
const NAME: u64 = 0xF00D_0000_0000_0002;
overtake_platform::internal_static! {
    /// A session id in hexadecimal.
    static SESSION: LazyLock<String> = LazyLock::new(|| format!("{:x}", session_number(0)));
}

fn mix(a: u64, b: u64) -> u64 {
    let wide = u128::from(a ^ 0x9E37_79B9_7F4A_7C15) * u128::from(b ^ 0xD1B5_4A32_D192_ED03);
    (wide >> 64) as u64 ^ wide as u64
}

/// An id has at least ten digits, so it covers an aligned half-word.
fn are_digits(half: u32) -> bool {
    half & 0xF0F0_F0F0 == 0x3030_3030
}

struct Walk<'a> {
    /// The visited blocks.
    seen: FxHashSet<usize>,
    queue: Vec<(usize, usize)>,
    known: &'a Known,
    image: Image,
}

/// Takes a snapshot of everything reachable from the roots. Returns `None` if the model's memory cannot be read
/// completely.
pub(crate) fn image(roots: impl Iterator<Item = (u64, usize)>, known: &Known) -> Option<Image> {
    if !CAN_READ_PADDING || !arena::is_complete() {
        return None;
    }
    let mut walk = Walk {
        seen: FxHashSet::with_capacity_and_hasher(TYPICAL_BLOCKS, FxBuildHasher),
        queue: Vec::with_capacity(TYPICAL_BLOCKS),
        known,
        image: Image::default(),
    };
    for (place, root) in roots {
        let value = walk.pointer(root as u64).unwrap_or(root as u64);
        walk.image.words.push((place, value));
    }
    let (mut at, mut words) = (0, Vec::new());
    while at < walk.queue.len() {
        let (block, len) = walk.queue[at];
        at += 1;
        arena::read(block, &mut words);
        walk.read(arena::place(block), len, &mut words);
    }
    Some(walk.image)
}

impl Walk<'_> {
    /// Encodes the word if it points into a run, and queues its block.
    fn pointer(&mut self, word: u64) -> Option<u64> {
        match arena::pointee(word as usize) {
            Pointee::Unknown => None,
            // A small value may have overwritten part of a stale pointer, so the whole word counts.
            Pointee::Gone(place) => Some(place),
            Pointee::Block(start, len) => {
                if self.seen.insert(start) {
                    self.queue.push((start, len));
                }
                Some(arena::place(word as usize))
            }
        }
    }

    /// Extracts unaligned pointers, which come from packed structs or are left by moved values.
    fn unaligned_pointers(&mut self, place: u64, words: &mut [u64]) {
        let is_of_runs = arena::run_addresses();
        for i in 0..words.len() {
            // Most words are zero or small, and hardly any of the others starts a pointer.
            let pair = u128::from(words[i]) | u128::from(words.get(i + 1).copied().unwrap_or(0)) << 64;
            if pair >> 8 == 0 || !(1..8).any(|bytes| is_of_runs((pair >> (8 * bytes)) as usize)) {
                continue;
            }
            for shift in (8..64).step_by(8) {
                let next = words.get(i + 1).copied().unwrap_or(0);
                let word = words[i] >> shift | next << (64 - shift);
                if !is_of_runs(word as usize) {
                    continue;
                }
                let here = mix(place, 1 << 33 | (8 * i as u64 + shift / 8));
                let Some(value) = self.pointer(word) else { continue };
                words[i] &= (1 << shift) - 1;
                if let Some(next) = words.get_mut(i + 1) {
                    *next = *next >> shift << shift;
                }
                self.image.words.push((here, value));
            }
        }
    }

    fn read(&mut self, place: u64, size: usize, words: &mut [u64]) {
        self.image.words.push((place, size as u64));
        // Most blocks have no digits, and this test has no branch on a word.
        if words.iter().fold(false, |any, word| any | are_digits(*word as u32) | are_digits((*word >> 32) as u32)) {
            self.texts(place, words);
        }
        self.unaligned_pointers(place, words);
        for (i, &word) in words.iter().enumerate() {
            if word == 0 {
                continue;
            }
            let here = mix(place, i as u64 + 2);
            let value = self.pointer(word).unwrap_or_else(|| self.number(word, here));
            self.image.words.push((here, value));
        }
    }

    /// Extracts and masks the ids in a word that is not a pointer.
    fn number(&mut self, word: u64, here: u64) -> u64 {
        if word >> 16 == session_number(0) as u64 >> 16
            && let Some(is_known) = self.owner(word as OwnerId)
        {
            self.image.names.extend(is_known.then_some((here, Value::OwnerId(word as OwnerId))));
            return NAME;
        }
        let mut value = 0;
        for half in 0..2 {
            let number = (word >> (32 * half)) as u32;
            let name = if number < FIRST_SEQ as u32 {
                None
            } else if let Some(is_known) = find(&self.known.seq, number as i32) {
                Some((is_known, Value::Seq(number as i32)))
            } else {
                find(&self.known.zxid, number).map(|is_known| (is_known, Value::Zxid(number)))
            };
            match name {
                Some((is_known, name)) => {
                    self.image.names.extend(is_known.then_some((mix(here, half), name)));
                    value |= (NAME & 0xFFFF_FFFF) << (32 * half);
                }
                None => value |= u64::from(number) << (32 * half),
            }
        }
        value
    }

    /// Extracts and masks the ids in a block's strings.
    fn texts(&mut self, place: u64, words: &mut [u64]) {
        let mut done = 0;
        for i in 0..words.len() * 2 {
            if !are_digits((words[i / 2] >> (32 * (i % 2))) as u32) || i * 4 < done {
                continue;
            }
            let byte = |at: usize| (words[at / 8] >> (8 * (at % 8))) as u8;
            let is_name = |at: usize| byte(at).is_ascii_hexdigit() || byte(at) == b'-';
            let start = (done..i * 4).rev().take_while(|&at| is_name(at)).last().unwrap_or(i * 4);
            let end = (i * 4..words.len() * 8).find(|&at| !is_name(at)).unwrap_or(words.len() * 8);
            let text: Vec<u8> = (start..end).map(byte).collect();
            let mut at = 0;
            while at < text.len() {
                let Some((len, is_known, name)) = self.name(&text[at..]) else {
                    at += 1;
                    continue;
                };
                for byte in start + at..start + at + len {
                    words[byte / 8] &= !(0xFF << (8 * (byte % 8)));
                    words[byte / 8] |= u64::from(b'#') << (8 * (byte % 8));
                }
                self.image.names.extend(is_known.then_some((mix(place, 1 << 32 | (start + at) as u64), name)));
                at += len;
            }
            done = end;
        }
    }

    fn owner(&self, who: OwnerId) -> Option<bool> {
        find(&self.known.owners, slot_of(who))
    }

    /// Parses an id at the start of the text. Returns its length, whether the model can still hold it, and its value.
    fn name(&self, text: &[u8]) -> Option<(usize, bool, Value)> {
        let hex = |text: &[u8]| {
            let who = OwnerId::from_str_radix(std::str::from_utf8(text).ok()?, 16).ok()?;
            Some((self.owner(who)?, Value::OwnerId(who)))
        };
        if text.starts_with(b"0000")
            && let Some((id, _, len)) = parse_id(text)
        {
            let who = OwnerId::try_from(id).ok()?;
            return Some((len, self.owner(who)?, Value::OwnerId(who)));
        }
        if text.len() >= 15 && text[..11] == SESSION.as_bytes()[..11] {
            return hex(&text[11..15]).map(|(is_known, who)| (15, is_known, who));
        }
        let number = text.get(..10).filter(|digits| digits.iter().all(u8::is_ascii_digit))?;
        let number: i32 = std::str::from_utf8(number).ok()?.parse().ok()?;
        find(&self.known.seq, number).map(|is_known| (10, is_known, Value::Seq(number)))
    }
}

/// Whether the model can still hold the id, or `None` if the value is not an id.
fn find<T: Ord + Copy>(names: &[(T, bool)], name: T) -> Option<bool> {
    names.binary_search_by_key(&name, |known| known.0).ok().map(|at| names[at].1)
}
