//! The shared template of texts that differ only in ids, interned for the life of the process.

use std::hash::{Hash, Hasher};
use std::sync::{OnceLock, RwLock};

use rustc_hash::FxHashMap;

use super::bytes;
use super::digits::{Form, Radix};

/// What a hole in a template stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hole {
    Seq,
    Id(Form),
    /// A unique id of more than 16 bits, which takes two owner slots. Only live runs draw such ids, and they are never
    /// renamed.
    WideId(Form),
    Session(Radix),
}

impl Hole {
    /// How many places for owners it takes.
    #[inline]
    pub(super) fn whos(self) -> usize {
        match self {
            Hole::Seq => 0,
            Hole::Id(_) | Hole::Session(_) => 1,
            Hole::WideId(_) => 2,
        }
    }

    /// The character that stands for it in a key.
    fn mark(self) -> char {
        match self {
            Hole::Seq => '\u{1}',
            Hole::Id(Form::Usual) => '\u{2}',
            Hole::Id(Form::NoDashes) => '\u{7}',
            Hole::Id(Form::Capitals) => '\u{8}',
            Hole::Session(Radix::Hex) => '\u{3}',
            Hole::Session(Radix::Decimal) => '\u{6}',
            Hole::WideId(Form::Usual) => '\u{4}',
            Hole::WideId(Form::NoDashes) => '\u{e}',
            Hole::WideId(Form::Capitals) => '\u{f}',
        }
    }

    fn marked(mark: char) -> Option<Self> {
        let sessions = [Radix::Hex, Radix::Decimal].map(Hole::Session);
        let ids = Form::ALL.into_iter().flat_map(|form| [Hole::Id(form), Hole::WideId(form)]);
        [Hole::Seq].into_iter().chain(ids).chain(sessions).find(|hole| hole.mark() == mark)
    }
}

/// In a key it stands before a character of the text that would be taken for a mark, or for this one.
const ESCAPE: char = '\u{5}';

/// Whether a byte of a text needs an [`ESCAPE`] in a key.
#[inline]
pub(super) fn is_mark(byte: u8) -> bool {
    matches!(byte, 1..=8 | 14 | 15)
}

/// The fixed pieces of a text and the holes between them, as one string: what a template is found by.
#[derive(Default, Debug)]
pub(super) struct Key(String);

impl Key {
    pub(super) const fn new() -> Self {
        Self(String::new())
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn hole(&mut self, hole: Hole) {
        self.0.push(hole.mark());
    }

    pub(super) fn text(&mut self, text: &str) {
        if !text.bytes().any(is_mark) {
            return self.0.push_str(text);
        }
        for c in text.chars() {
            if u8::try_from(c).is_ok_and(is_mark) {
                self.0.push(ESCAPE);
            }
            self.0.push(c);
        }
    }

    pub(super) fn intern(&self) -> u32 {
        intern(&self.0)
    }
}

/// A text split into its fixed pieces and the holes between them.
#[derive(Debug)]
pub(super) struct Template {
    /// `pieces.len() == holes.len() + 1`
    pub(super) pieces: Vec<String>,
    pub(super) holes: Vec<Hole>,
    /// How many sequence numbers the holes take, and how many places for owners.
    pub(super) seqs: usize,
    pub(super) whos: usize,
    /// Computed on demand: interning every prefix of a value with many slashes would take quadratic memory.
    parent_and_leaf: OnceLock<Option<(u32, u32)>>,
    /// Template of the text with a sequence number behind it, once it was asked for.
    pub(super) with_seq: OnceLock<u32>,
    /// Whether ten digits behind the text are a sequence number and change nothing before them. They might where the
    /// text ends in what can be a part of a name itself.
    pub(super) takes_seq: bool,
    /// Whether the pieces hold bytes that are no UTF-8.
    pub(super) binary: bool,
    /// Hash of the pieces and holes: unlike the number of the template the same in every run.
    pub(super) print: u64,
}

impl Template {
    /// The templates of the parent path and of the last component, if the text is a path with a parent.
    #[inline]
    pub(super) fn parent_and_leaf(&self) -> Option<(u32, u32)> {
        *self.parent_and_leaf.get_or_init(|| {
            overtake_platform::sandbox::forever(|| {
                let key = self.shape();
                let (parent, leaf) = key.rsplit_once('/').filter(|_| key != "/")?;
                Some((intern(if parent.is_empty() { "/" } else { parent }), intern(leaf)))
            })
        })
    }

    pub(super) fn key(&self) -> Key {
        let mut key = Key::new();
        key.text(&self.pieces[0]);
        for (hole, piece) in self.holes.iter().zip(&self.pieces[1..]) {
            key.hole(*hole);
            key.text(piece);
        }
        key
    }

    /// The key as a text, for eyes and for sorting.
    pub(super) fn shape(&self) -> String {
        self.key().0
    }
}

/// Read without a lock (the searches do so all the time), written under one.
#[derive(Default)]
struct Templates {
    by_key: RwLock<FxHashMap<String, u32>>,
    all: boxcar::Vec<Template>,
}

#[inline]
fn templates() -> &'static Templates {
    overtake_platform::internal_static! {
        static TEMPLATES: OnceLock<Templates> = OnceLock::new();
    }
    TEMPLATES.get_or_init(Default::default)
}

// The public callers are not `#[inline]`, because an unoptimised crate would then compile slow copies of them.
#[inline]
pub(super) fn template(id: u32) -> &'static Template {
    &templates().all[id as usize]
}

/// The template of a key; a text without names and without marks is its own key.
pub(super) fn intern(key: &str) -> u32 {
    if let Some(&id) = templates().by_key.read().expect("template table").get(key) {
        return id;
    }
    let (pieces, holes) = split(key);
    let mut hasher = rustc_hash::FxHasher::default();
    key.hash(&mut hasher);
    let print = hasher.finish();
    let mut by_key = templates().by_key.write().expect("template table");
    if let Some(&id) = by_key.get(key) {
        return id;
    }
    let last = pieces.last().and_then(|piece| piece.chars().last());
    let all = &templates().all;
    let next = all.count() as u32;
    let id = all.push(Template {
        seqs: holes.iter().filter(|h| **h == Hole::Seq).count(),
        whos: holes.iter().map(|h| h.whos()).sum(),
        takes_seq: last.is_some_and(|c| !c.is_ascii_hexdigit()),
        binary: pieces.iter().any(|piece| bytes::holds_others(piece)),
        pieces,
        holes,
        parent_and_leaf: OnceLock::new(),
        with_seq: OnceLock::new(),
        print,
    });
    assert_eq!(id as u32, next, "templates are added under the lock");
    by_key.insert(key.to_owned(), next);
    next
}

fn split(key: &str) -> (Vec<String>, Vec<Hole>) {
    let (mut pieces, mut holes) = (vec![String::new()], Vec::new());
    let mut chars = key.chars();
    while let Some(c) = chars.next() {
        if let Some(hole) = Hole::marked(c) {
            holes.push(hole);
            pieces.push(String::new());
            continue;
        }
        let c = if c == ESCAPE { chars.next().expect("a character is escaped") } else { c };
        pieces.last_mut().expect("a piece").push(c);
    }
    (pieces, holes)
}
