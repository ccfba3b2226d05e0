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
use rustc_hash::FxHashSet;

use crate::names::{FIRST_SEQ, OwnerId, parse_id, session_number, slot_of};

/// A name that stands in the memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Value {
    /// A sequence number.
    Seq(i32),
    /// A transaction number.
    Zxid(u32),
    /// A session or unique id.
    OwnerId(OwnerId),
}

/// What a program can reach. Each thing has its place: where it lies in the chunk of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Image {
    /// Words that are not 0, with pointers as the places that they point to and names blotted out.
    pub words: Vec<(u64, u64)>,
    /// The names, in the order of the walk.
    pub names: Vec<(u64, Value)>,
}

/// The names that a program may have met.
#[derive(Clone, Debug, Default)]
pub(crate) struct Known {
    /// Sequence numbers, ascending, and whether the program can still know them. Others are left over from the simulator.
    pub seq: Vec<(i32, bool)>,
    /// Transaction numbers, likewise.
    pub zxid: Vec<(u32, bool)>,
    /// Clients whose sessions and ids are names, likewise.
    pub owners: Vec<(usize, bool)>,
}

/// Stands where a name was.
const NAME: u64 = 0xF00D_0000_0000_0002;
overtake_platform::internal_static! {
    /// A session as a text.
    static SESSION: LazyLock<String> = LazyLock::new(|| format!("{:x}", session_number(0)));
}

fn mix(a: u64, b: u64) -> u64 {
    let wide = u128::from(a ^ 0x9E37_79B9_7F4A_7C15) * u128::from(b ^ 0xD1B5_4A32_D192_ED03);
    (wide >> 64) as u64 ^ wide as u64
}

struct Walk<'a> {
    /// Blocks that were met.
    seen: FxHashSet<usize>,
    queue: Vec<(usize, usize)>,
    known: &'a Known,
    image: Image,
}

/// The image of what the roots, places of blocks, can reach. `None` when not all is known that the program has allocated.
pub(crate) fn image(roots: impl Iterator<Item = (u64, usize)>, known: &Known) -> Option<Image> {
    if !CAN_READ_PADDING || !arena::is_complete() {
        return None;
    }
    let mut walk = Walk { seen: FxHashSet::default(), queue: Vec::new(), known, image: Image::default() };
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
    /// What stands for the word if it is a pointer into a run.
    fn pointer(&mut self, word: u64) -> Option<u64> {
        match arena::pointee(word as usize) {
            Pointee::Unknown => None,
            // It may be the rest of an old pointer, of which a small value has taken some bytes. So all of it counts.
            Pointee::Gone(place) => Some(place),
            Pointee::Block(start, len) => {
                if self.seen.insert(start) {
                    self.queue.push((start, len));
                }
                Some(arena::place(word as usize))
            }
        }
    }

    /// Pointers that do not lie where pointers lie: left over from values that were moved, or of packed ones.
    fn crooked(&mut self, place: u64, words: &mut [u64]) {
        for i in 0..words.len() {
            for shift in (8..64).step_by(8) {
                let next = words.get(i + 1).copied().unwrap_or(0);
                let word = words[i] >> shift | next << (64 - shift);
                if !arena::is_of_runs(word as usize) {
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
        self.texts(place, words);
        self.crooked(place, words);
        for (i, &word) in words.iter().enumerate() {
            if word == 0 {
                continue;
            }
            let here = mix(place, i as u64 + 2);
            let value = self.pointer(word).unwrap_or_else(|| self.number(word, here));
            self.image.words.push((here, value));
        }
    }

    /// A word that is no pointer: names among its halves are kept apart.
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

    /// Takes the names out of the texts in a block.
    fn texts(&mut self, place: u64, words: &mut [u64]) {
        // Each name is at least ten digits long, so that one aligned half of a word is all digits.
        let digits = |half: u32| half & 0xF0F0_F0F0 == 0x3030_3030;
        let mut done = 0;
        for i in 0..words.len() * 2 {
            if i * 4 < done || !digits((words[i / 2] >> (32 * (i % 2))) as u32) {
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

    /// The name with which the text begins: how long it is, and whether the program can still know it.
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

/// Whether the program can still know the name; `None` when it is none.
fn find<T: Ord + Copy>(names: &[(T, bool)], name: T) -> Option<bool> {
    names.binary_search_by_key(&name, |known| known.0).ok().map(|at| names[at].1)
}
