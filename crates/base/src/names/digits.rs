//! Names inside texts, digit by digit.
//!
//! A text can be ambiguous: `n--1500000000` is the prefix `n--` and the number 1500000000, or `n-` and a negative
//! number. The parse depends only on the text, so equal texts compare equal.

use std::sync::LazyLock;

use super::FIRST_SEQ;
use super::template::is_mark;
use super::{OwnerId, session_behind, session_number};

/// Whether the text is its own key: no marks, and no name, each of which has eight hexadecimal digits in a row.
pub(super) fn is_plain(text: &str) -> bool {
    let mut row = 0;
    text.bytes().all(|b| {
        row = if b.is_ascii_hexdigit() { row + 1 } else { 0 };
        row < 8 && !is_mark(b)
    })
}

fn is_lower_hex(byte: u8) -> bool {
    matches!(byte, b'0'..=b'9' | b'a'..=b'f')
}

/// Digits as a text; nothing where there are others.
fn ascii(digits: &[u8]) -> &str {
    std::str::from_utf8(digits).unwrap_or_default()
}

/// How a unique id is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Form {
    Usual,
    NoDashes,
    Capitals,
}

/// How many looks unique ids have. They look different when a run is repeated, so that whatever a program has made of
/// them shows: the first two have other ends, and in the others all digits are turned, each time by another number, and
/// the order with them.
#[doc(hidden)]
pub const LOOKS: usize = 17;

overtake_platform::internal_static! {
    /// How unique ids end, by their form and look.
    static TAILS: LazyLock<[[String; LOOKS]; 3]> = LazyLock::new(tails);
}

fn tails() -> [[String; LOOKS]; 3] {
    let usual: [String; LOOKS] = std::array::from_fn(|look| {
        let (turned, last) = (turn(look), if look == 1 { 0x5b1d } else { 0 });
        let two = turned << 4 | turned;
        let four = two << 8 | two;
        let (variant, node) = (8 ^ turned & 3, 0x0f0e_7a3e_0000 ^ (u64::from(four) * 0x1_0001_0001) ^ last);
        format!("-{four:04x}-4{:03x}-{variant:x}{:03x}-{node:012x}", four & 0xFFF, four & 0xFFF)
    });
    [usual.clone(), usual.clone().map(|tail| tail.replace('-', "")), usual.map(|tail| tail.to_uppercase())]
}

/// By what each digit of an id is turned in the look.
fn turn(look: usize) -> u32 {
    if look < 2 { 0 } else { (LOOKS - look) as u32 }
}

/// The number as it shows in the look, and back.
fn turned(id: u32, look: usize) -> u32 {
    id ^ (turn(look) * 0x1111_1111)
}

impl Form {
    pub(super) const ALL: [Self; 3] = [Self::Usual, Self::NoDashes, Self::Capitals];

    /// The end of an id of the look.
    pub(super) fn tail(self, look: usize) -> &'static str {
        &TAILS[self as usize][look]
    }

    /// Appends the id as it shows in the look.
    pub(super) fn push(self, out: &mut String, id: u32, look: usize) {
        let start = out.len();
        push_hex(out, turned(id, look));
        if self == Self::Capitals {
            out[start..].make_ascii_uppercase();
        }
        out.push_str(self.tail(look));
    }
}

/// A unique id at the start of the text, and how long it is.
#[doc(hidden)]
pub fn parse_id(text: &[u8]) -> Option<(u32, Form, usize)> {
    let (head, rest) = text.split_at_checked(8)?;
    // Every form and look has the version digit of a UUID.
    if !matches!(rest, [b'-', _, _, _, _, b'-', b'4', ..] | [_, _, _, _, b'4', ..]) {
        return None;
    }
    // The first digit behind the number tells the look, but for the second.
    let digit = char::from(*rest.iter().find(|byte| **byte != b'-')?).to_digit(16)?;
    let looks = [if digit == 0 { 0 } else { LOOKS - digit as usize }, 1];
    let (form, look, tail) = Form::ALL.into_iter().find_map(|form| {
        let look = looks.into_iter().find(|look| rest.starts_with(form.tail(*look).as_bytes()))?;
        Some((form, look, form.tail(look)))
    })?;
    let other_case = if form == Form::Capitals { u8::is_ascii_lowercase } else { u8::is_ascii_uppercase };
    if !head.iter().all(|b| b.is_ascii_hexdigit() && !other_case(b)) {
        return None;
    }
    let shown = u32::from_str_radix(ascii(head), 16).ok()?;
    Some((turned(shown, look), form, 8 + tail.len()))
}

/// How the id of a session is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Radix {
    Hex,
    Decimal,
}

impl Radix {
    pub(super) fn write(self, session: OwnerId) -> String {
        let number = session_number(session);
        match self {
            Self::Hex => format!("{number:x}"),
            Self::Decimal => number.to_string(),
        }
    }
}

/// A session id at `at` with its length, and nothing but `0x` or a sequence number directly beside it.
pub(super) fn parse_session(bytes: &[u8], at: usize) -> Option<(OwnerId, Radix, usize)> {
    let alone = |b: Option<&u8>| b.is_none_or(|b| !b.is_ascii_alphanumeric());
    if !(alone(at.checked_sub(1).map(|i| &bytes[i])) || bytes[..at].ends_with(b"0x")) {
        return None;
    }
    [(Radix::Hex, 16, 15), (Radix::Decimal, 10, 18)].into_iter().find_map(|(radix, base, len)| {
        let id = bytes.get(at..at + len).filter(|id| id.iter().copied().all(is_lower_hex))?;
        let session = i64::from_str_radix(ascii(id), base).ok()?.checked_sub(session_number(0))?;
        let end = at + len;
        let is_whole = alone(bytes.get(end)) || digits(bytes, end) == 10 && parse_seq(bytes, end).is_some();
        Some((session_behind(OwnerId::try_from(session).ok().filter(|_| is_whole)?), radix, len))
    })
}

/// How many digits stand at `at`, if they end the name of a node, in a path or in a list or document of names; 0 if
/// not, or if they are too many for two sequence numbers.
fn digits(bytes: &[u8], at: usize) -> usize {
    let many = bytes[at..].iter().take(21).take_while(|b| b.is_ascii_digit()).count();
    let ends = |b: &u8| b"/,;|\"')]} \n".contains(b);
    if bytes.get(at + many).is_none_or(ends) { many } else { 0 }
}

/// Whether a number may be one that a server gives to a node: a small one, one of those that programs are told while
/// they are checked, or one before the end of all counters. Others are times, telephone numbers and the like.
pub(super) fn is_seq(number: i32) -> bool {
    number < 1_000_000 || (FIRST_SEQ..FIRST_SEQ + 10_000_000).contains(&number) || number > i32::MAX - 1_000_000
}

/// A sequence number at `at`, with its length, in the form in which a server writes it at the end of a path component:
/// ten digits, or ten characters with the sign of a counter that wrapped, or eleven where that has ten digits itself.
/// Behind one, there may be that of a child that was named after its owner's node.
///
/// A hyphen is taken for a sign only behind another one, since it mostly parts the number from its prefix; and where
/// the number is too large without it.
pub(super) fn parse_seq(bytes: &[u8], at: usize) -> Option<(i32, usize)> {
    let number = |from: usize, to: usize| ascii(&bytes[from..to]).parse::<i32>().ok();
    if bytes[at] != b'-' {
        let follows = match digits(bytes, at) {
            10 => true,
            20 => number(at + 10, at + 20).is_some(),
            _ => false,
        };
        let number = if follows { number(at, at + 10) } else { None };
        return number.filter(|number| is_seq(*number)).map(|number| (number, 10));
    }
    let many = digits(bytes, at + 1);
    if !matches!(many, 9 | 10) {
        return None;
    }
    let signed = at > 0 && bytes[at - 1] == b'-' || many == 10 && number(at + 1, at + 11).is_none();
    // In fewer characters a server would not have written it.
    let least = if many == 10 { -1_000_000_000 } else { -1 };
    let number = number(at, at + 1 + many).filter(|n| signed && *n <= least)?;
    Some((number, many + 1))
}

/// Ten digits.
pub(super) fn push_decimal(out: &mut String, mut number: u32) {
    let mut digits = [b'0'; 10];
    for digit in digits.iter_mut().rev() {
        *digit += (number % 10) as u8;
        number /= 10;
    }
    out.push_str(std::str::from_utf8(&digits).expect("digits"));
}

/// Eight digits.
pub(super) fn push_hex(out: &mut String, number: u32) {
    let digits: [u8; 8] = std::array::from_fn(|i| b"0123456789abcdef"[(number >> (28 - 4 * i) & 15) as usize]);
    out.push_str(std::str::from_utf8(&digits).expect("digits"));
}
