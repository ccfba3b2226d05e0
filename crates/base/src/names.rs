//! Ids: the parts of a value that matter only by equality or by order.
//!
//! A world with ZooKeeper has three kinds: **sequence numbers** (the ten digits at the end of a sequential node),
//! **zxids**, and **owners** (a session or a unique id, each of which belongs to a client). Values store ids separately
//! from their text. A whole state can thus be renumbered without parsing strings, and states that differ only in such
//! ids can be merged.

mod bytes;
mod data;
mod digits;
mod template;
#[cfg(test)]
mod tests;
mod values;

use std::cell::RefCell;
use std::fmt;
use std::hash::{Hash, Hasher};

use overtake_platform::environment::{self, Perturbation};
use overtake_platform::{Refusal, sandbox};

#[doc(hidden)]
pub use bytes::{decode_bytes, encode_bytes};
pub use data::Data;
#[doc(hidden)]
pub use digits::parse_id;
use digits::{Form, is_seq, parse_seq, parse_session, push_decimal};
use template::{Hole, Key, intern, template};

/// A session or unique id: `slot * 16 + index`, where the slot is the client's place in the world and
/// the index counts its sessions (from 1) or its unique ids (from 0).
pub type OwnerId = u16;

/// The prefix of panics that report a limit of the checker. They are not outcomes of a program.
pub const LIMIT: &str = overtake_platform::refusal::PANIC_PREFIX;

/// Histories number their names from here on, so that other numbers in a program's memory are hardly taken for names.
#[doc(hidden)]
pub const FIRST_SEQ: i32 = 708_450_000;
/// The same for transaction numbers.
#[doc(hidden)]
pub const FIRST_ZXID: u32 = 3_456_700_000;

/// Selects the digits of the unique ids that the running client sees: 0 as in the first run, 1 with another suffix, and
/// from 2 on in another order too.
fn look_of_ids() -> usize {
    match environment::perturbation() {
        Perturbation::All { .. } if environment::is_hosted_thread() => 1,
        Perturbation::All { variant: variant @ 1.., reorders_ids: true } => {
            2 + usize::from(variant - 1) % (digits::LOOKS - 2)
        }
        _ => 0,
    }
}

/// How many sessions, and how many unique ids, one client may draw.
pub const PER_CLIENT: u16 = 16;

/// The [`OwnerId`] of the `index`-th session or id of the client at `slot`.
#[inline]
pub fn who(slot: usize, index: usize) -> OwnerId {
    if index >= PER_CLIENT as usize {
        let evidence = format!("a client drew more than {PER_CLIENT} sessions or unique ids");
        Refusal::limit(evidence, "bound the loop that draws them").raise();
    }
    (slot as u16) * PER_CLIENT + index as u16
}

/// The slot of the client that owns the id.
#[inline]
pub fn slot_of(who: OwnerId) -> usize {
    (who / PER_CLIENT) as usize
}

/// The number of a session as the running program sees it: where its ids are turned, so is this, in its last four
/// digits.
#[doc(hidden)]
pub fn shown_session(session: OwnerId) -> i64 {
    session_number(if look_of_ids() == 2 { !session } else { session })
}

/// The session behind the last four digits of a number that the running program was shown.
#[doc(hidden)]
pub fn session_behind(digits: OwnerId) -> OwnerId {
    let is_turned = digits > OwnerId::MAX / 2 && look_of_ids() == 2;
    if is_turned { !digits } else { digits }
}

/// The session id that a program sees. All but the last four hexadecimal digits are fixed, so that the id can be found
/// in a program's memory without false matches.
pub fn session_number(session: OwnerId) -> i64 {
    0x01A7_3C59_E1D4_0000 | i64::from(session)
}

/// The text of a unique id, in the form of a UUID. Ids above 16 bits are for runs that are not searched.
pub fn unique_id(id: u32) -> String {
    let mut text = String::with_capacity(36);
    environment::record(|usage| usage.ids = true);
    Form::Usual.push(&mut text, id, look_of_ids());
    text
}

/// Whether the text is such an id.
pub fn is_unique_id(text: &str) -> bool {
    parse_id(text.as_bytes()).is_some_and(|(_, form, len)| form == Form::Usual && len == text.len())
}

/// Bits of a wide id that count the ids of one client.
const WIDE_BITS: u32 = 20;

/// The number of the `index`-th unique id of the client at `slot` where a client may draw more than [`PER_CLIENT`]: up
/// to 2²⁰ of them. The first [`PER_CLIENT`] are the same as in a world.
///
/// # Panics
/// If the client has drawn all of its ids, or the slot is above 4094.
pub fn many_ids(slot: usize, index: usize) -> u32 {
    assert!(slot < 4095 && index < 1 << WIDE_BITS, "client {slot} has drawn all of its 2^{WIDE_BITS} unique ids");
    match index < PER_CLIENT.into() {
        true => who(slot, index).into(),
        false => (slot as u32 + 1) << WIDE_BITS | index as u32,
    }
}

/// One id inside a value.
#[derive(Debug)]
pub enum Id<'a> {
    /// A sequence number; renumbering keeps the order.
    Sequence(&'a mut i32),
    /// A transaction id; renumbering keeps the order. It is 0 if zxids are not tracked.
    Zxid(&'a mut u32),
    /// A session or unique id; renumbering follows the permutation of the clients.
    Owner(&'a mut OwnerId),
}

/// A value whose ids can be visited, always in the same order.
pub trait VisitIds {
    /// Calls `visit` for every id.
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>));
}

impl<T: VisitIds> VisitIds for Vec<T> {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for item in self {
            item.names(visit);
        }
    }
}

impl<T: VisitIds> VisitIds for (T, T) {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.0.names(visit);
        self.1.names(visit);
    }
}

impl VisitIds for std::convert::Infallible {
    fn names(&mut self, _: &mut dyn FnMut(Id<'_>)) {}
}

impl VisitIds for i64 {
    fn names(&mut self, _: &mut dyn FnMut(Id<'_>)) {}
}

impl<T: VisitIds> VisitIds for Option<T> {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if let Some(item) = self {
            item.names(visit);
        }
    }
}

/// The maximum number of sequence numbers, and of owners, in one text.
pub const HOLES: usize = 4;

/// A string, such as a path or a node's data, whose ids are stored separately. It is copied and compared as a few
/// integers. Its fixed parts are interned until the process ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Text {
    template: u32,
    /// Sequence numbers from left to right; unused places are 0.
    pub seq: [i32; HOLES],
    /// Owners from left to right; unused places are 0.
    pub who: [OwnerId; HOLES],
}

/// The sequence number of a deleted node, in a search that forgets the names of deleted nodes.
pub const GONE: i32 = -1;

/// The number of a template depends on what the process has seen before; what is hashed must not, because symmetry
/// sorts by hashes, and the same scenario must have the same states and stories in every run.
impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let t = template(self.template);
        (t.print, &self.seq[..2], &self.who[..2]).hash(state);
        // Few texts hold more.
        if t.seqs.max(t.whos) > 2 {
            (&self.seq[2..], &self.who[2..]).hash(state);
        }
    }
}

thread_local! {
    /// Room for the key of a template, kept for speed.
    static KEY: RefCell<Key> = const { RefCell::new(Key::new()) };
}

impl Text {
    /// Finds the names in a text: sequence numbers at the end of path components, unique ids and session ids anywhere.
    /// [`full`](Self::full) gives any text back as it was.
    ///
    /// # Panics
    /// If one text holds more than [`HOLES`] sequence numbers or owners.
    pub fn new(text: &str) -> Self {
        let found = sandbox::forever(|| Self::parse(text));
        found.unwrap_or_else(|| {
            Refusal::limit(format!("{text:?} holds more than {HOLES} sequence numbers or owners"), "split the value")
                .raise()
        })
    }

    fn parse(text: &str) -> Option<Self> {
        if digits::is_plain(text) {
            return Some(Self { template: intern(text), seq: [0; HOLES], who: [0; HOLES] });
        }
        let mut key = KEY.take();
        key.clear();
        let (mut seq, mut who) = ([0; HOLES], [0; HOLES]);
        let (mut seqs, mut whos) = (0, 0);
        let mut at = 0;
        while at < text.len() {
            let rest = &text[at..];
            let digit = rest.as_bytes()[0];
            if !digit.is_ascii_hexdigit() && digit != b'-' {
                let plain = rest.find(|c: char| c.is_ascii_hexdigit() || c == '-').unwrap_or(rest.len());
                key.text(&rest[..plain]);
                at += plain;
            } else if let Some((id, form, len)) = parse_id(rest.as_bytes()) {
                match OwnerId::try_from(id) {
                    Ok(id) => {
                        put(&mut who, &mut whos, id)?;
                        key.hole(Hole::Id(form));
                    }
                    Err(_) => {
                        put(&mut who, &mut whos, (id >> 16) as OwnerId)?;
                        put(&mut who, &mut whos, id as OwnerId)?;
                        key.hole(Hole::WideId(form));
                    }
                }
                at += len;
            } else if let Some((session, radix, len)) = parse_session(text.as_bytes(), at) {
                put(&mut who, &mut whos, session)?;
                key.hole(Hole::Session(radix));
                at += len;
            } else if let Some((number, len)) = parse_seq(text.as_bytes(), at) {
                put(&mut seq, &mut seqs, number)?;
                key.hole(Hole::Seq);
                at += len;
            } else {
                key.text(&rest[..1]);
                at += 1;
            }
        }
        let template = key.intern();
        KEY.set(key);
        Some(Self { template, seq, who })
    }

    /// The path or name with a sequence number appended (a sequential create): the same as [`Text::new`] finds in the
    /// finished text.
    ///
    /// # Panics
    /// If it holds [`HOLES`] sequence numbers already.
    pub fn with_seq(self, number: i32) -> Self {
        let t = template(self.template);
        let used = t.seqs;
        if used >= HOLES {
            let evidence = format!("{self}: a path may hold {HOLES} sequence numbers at most");
            Refusal::limit(evidence, "nest fewer sequential nodes").raise();
        }
        if !t.takes_seq || !(0..1_000_000_000).contains(&number) || !is_seq(number) {
            return Self::new(&format!("{self}{number:010}"));
        }
        let mut text = self;
        text.template = *t.with_seq.get_or_init(|| {
            sandbox::forever(|| {
                let mut key = t.key();
                key.hole(Hole::Seq);
                key.intern()
            })
        });
        text.seq[used] = number;
        text
    }

    /// The parent of a path, `None` for `/` and for a text without a slash.
    pub fn parent(self) -> Option<Self> {
        let (parent, _) = template(self.template).parent_and_leaf()?;
        let t = template(parent);
        let mut text = self;
        text.template = parent;
        for i in t.seqs..HOLES {
            text.seq[i] = 0;
        }
        for i in t.whos..HOLES {
            text.who[i] = 0;
        }
        Some(text)
    }

    /// The last component of a path.
    pub fn leaf(self) -> Self {
        let t = template(self.template);
        let Some((parent, leaf)) = t.parent_and_leaf() else { return self };
        let p = template(parent);
        let (seqs, whos) = (p.seqs, p.whos);
        let mut text = Self { template: leaf, seq: [0; HOLES], who: [0; HOLES] };
        text.seq[..HOLES - seqs].copy_from_slice(&self.seq[seqs..]);
        text.who[..HOLES - whos].copy_from_slice(&self.who[whos..]);
        text
    }

    /// The fixed pieces with marks for the holes: equal for texts that differ only in names, and
    /// ordered the same way in every run.
    pub fn shape(self) -> String {
        template(self.template).shape()
    }

    /// Returns the last sequence number in the text, if any.
    pub fn last_seq(self) -> Option<i32> {
        template(self.template).seqs.checked_sub(1).map(|i| self.seq[i])
    }

    /// The text with abbreviated ids, for display: `/lock/n-3`, `/lock/id 2.0-lock-3`.
    pub fn short(self) -> String {
        self.render(
            |seq| {
                if seq == GONE { "gone".into() } else { seq.to_string() }
            },
            |who, hole| match hole {
                Hole::WideId(_) => format!("<{}.{}>", who >> WIDE_BITS, who & ((1 << WIDE_BITS) - 1)),
                _ => format!("<{}.{}>", slot_of(who as OwnerId) + 1, who as OwnerId % PER_CLIENT),
            },
        )
    }

    fn render(self, seq: impl Fn(i32) -> String, who: impl Fn(u32, Hole) -> String) -> String {
        let mut out = String::new();
        self.fill(&mut out, |out, number| *out += &seq(number), |out, number, hole| *out += &who(number, hole));
        out
    }

    /// Writes the pieces with what `seq` and `who` write into the holes.
    fn fill(self, out: &mut String, seq: impl Fn(&mut String, i32), who: impl Fn(&mut String, u32, Hole)) {
        let t = template(self.template);
        out.push_str(&t.pieces[0]);
        let (mut s, mut w) = (0, 0);
        for (hole, piece) in t.holes.iter().zip(&t.pieces[1..]) {
            match hole {
                Hole::Seq => seq(out, self.seq[s]),
                Hole::WideId(_) => who(out, u32::from(self.who[w]) << 16 | u32::from(self.who[w + 1]), *hole),
                Hole::Id(_) | Hole::Session(_) => who(out, self.who[w].into(), *hole),
            }
            s += usize::from(*hole == Hole::Seq);
            w += hole.whos();
            out.push_str(piece);
        }
    }

    /// Returns the full text as a program sees it. This equals the output of [`fmt::Display`], but is faster.
    pub fn full(self) -> String {
        let (mut out, look) = (String::with_capacity(64), look_of_ids());
        self.fill(
            &mut out,
            |out, number| match u32::try_from(number) {
                Ok(number) => push_decimal(out, number),
                Err(_) => *out += &format!("{number:010}"),
            },
            |out, who, hole| match hole {
                Hole::Session(radix) => *out += &radix.write(who as OwnerId),
                Hole::Id(form) | Hole::WideId(form) => form.push(out, who, look),
                Hole::Seq => unreachable!("a number has no owner"),
            },
        );
        out
    }
}

/// The full text, as a program sees it.
impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.full())
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.short())
    }
}

impl VisitIds for Text {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let t = template(self.template);
        let (mut s, mut w) = (0, 0);
        for hole in &t.holes {
            match hole {
                Hole::Seq => visit(Id::Sequence(&mut self.seq[s])),
                Hole::Id(_) | Hole::Session(_) => visit(Id::Owner(&mut self.who[w])),
                Hole::WideId(_) => {}
            }
            s += usize::from(*hole == Hole::Seq);
            w += hole.whos();
        }
    }
}

/// `None` when there is no place left.
fn put<T>(places: &mut [T; HOLES], used: &mut usize, value: T) -> Option<()> {
    *places.get_mut(*used)? = value;
    *used += 1;
    Some(())
}
