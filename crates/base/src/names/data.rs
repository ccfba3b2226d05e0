//! Strings of bytes that a server changes, cuts and compares.
//!
//! A [`Text`](super::Text) is cheap to copy and never freed. Data that a server modifies (Redis appends, counts and
//! runs scripts) is stored verbatim instead, and is scanned for ids on each visit.

use std::borrow::{Borrow, Cow};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Deref;

use smallvec::SmallVec;

use super::digits::{Form, Radix, parse_id, parse_seq, parse_session};
use super::{GONE, Id, OwnerId, VisitIds};
use crate::identified::GeneratedId;

/// A string of bytes with names inside, in the order of its bytes.
///
/// ```
/// use overtake_base::names::Data;
///
/// let data = Data::from("stock");
/// assert_eq!(&data[..2], b"st");
/// ```
#[derive(Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Data(SmallVec<[u8; 40]>);

/// A derived implementation would copy byte by byte, and be compiled in each unoptimised crate that calls it.
impl Clone for Data {
    #[inline(never)]
    fn clone(&self) -> Self {
        Self(SmallVec::from_slice(self))
    }
}

/// A name and its kind.
#[derive(Clone, Copy)]
enum Name {
    Id(OwnerId, Form),
    Session(OwnerId, Radix),
    Seq(i32),
}

impl Name {
    fn text(self) -> String {
        match self {
            Self::Id(who, form) => {
                let mut text = String::new();
                form.push(&mut text, who.into(), 0);
                text
            }
            Self::Session(who, radix) => radix.write(who),
            Self::Seq(number) => format!("{number:010}"),
        }
    }
}

/// The next name at or behind the place, where it begins, and how long it is.
fn next_name(bytes: &[u8], from: usize) -> Option<(Name, usize, usize)> {
    // The shortest name has ten digits.
    (from..bytes.len().saturating_sub(9)).find_map(|at| match bytes[at] {
        b'0'..=b'9' | b'a'..=b'f' | b'A'..=b'F' | b'-' => {
            let id = parse_id(&bytes[at..]).and_then(|(id, form, len)| Some((OwnerId::try_from(id).ok()?, form, len)));
            let session = || parse_session(bytes, at).map(|(who, radix, len)| (Name::Session(who, radix), at, len));
            // Numbers that a server of ZooKeeper gives begin with a zero; the time in seconds does not.
            let seq = || parse_seq(bytes, at).filter(|_| matches!(bytes[at], b'0' | b'-'));
            let id = id.map(|(who, form, len)| (Name::Id(who, form), at, len));
            id.or_else(session).or_else(|| seq().map(|(number, len)| (Name::Seq(number), at, len)))
        }
        _ => None,
    })
}

impl Data {
    /// Wraps data that a program has sent.
    pub fn from_program(bytes: &[u8]) -> Self {
        Self::replaced(bytes, 1, 0)
    }

    /// As a program sees it.
    pub fn to_program(&self) -> Cow<'_, [u8]> {
        match super::look_of_ids() {
            0 => Cow::Borrowed(self),
            _ => Cow::Owned(Self::replaced(self, 0, 1).to_vec()),
        }
    }

    /// With the ids as they end in another look.
    fn replaced(bytes: &[u8], from: usize, to: usize) -> Self {
        let mut data = Self::from(bytes);
        let [a, b, c] = Form::ALL.map(|form| form.tail(from).as_bytes()[0]);
        let mut at = 0;
        while let Some(skipped) = bytes[at..].iter().position(|&byte| byte == a || byte == b || byte == c) {
            at += skipped;
            let ends = |form: &Form| data[at..].starts_with(form.tail(from).as_bytes());
            match Form::ALL.into_iter().find(ends) {
                Some(form) => {
                    let to = form.tail(to).as_bytes();
                    data.0[at..at + to.len()].copy_from_slice(to);
                    at += to.len();
                }
                None => at += 1,
            }
        }
        data
    }

    /// The bytes, to be changed.
    pub fn edit(&mut self, change: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = std::mem::take(&mut self.0).into_vec();
        change(&mut bytes);
        *self = bytes.into();
    }

    /// Converts to a text, replacing invalid UTF-8.
    pub fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self)
    }

    /// The text with short names, for people.
    pub fn short(&self) -> String {
        self.render(str::to_owned, GeneratedId::short)
    }

    /// The text with `id` for each session or unique id, and `plain` for the parts between them.
    pub(crate) fn render(&self, plain: impl Fn(&str) -> String, id: impl Fn(GeneratedId) -> String) -> String {
        let (mut out, mut at) = (String::new(), 0);
        while let Some((name, start, len)) = next_name(self, at) {
            out += &plain(&String::from_utf8_lossy(&self[at..start]));
            out += &match name {
                Name::Id(owner, _) => id(GeneratedId { owner, is_session: false }),
                Name::Session(owner, _) => id(GeneratedId { owner, is_session: true }),
                Name::Seq(GONE) => "gone".into(),
                Name::Seq(number) => number.to_string(),
            };
            at = start + len;
        }
        out + &plain(&String::from_utf8_lossy(&self[at..]))
    }
}

impl VisitIds for Data {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut at = 0;
        while let Some((mut name, start, len)) = next_name(self, at) {
            match &mut name {
                Name::Id(who, _) | Name::Session(who, _) => visit(Id::Owner(who)),
                Name::Seq(number) => visit(Id::Sequence(number)),
            }
            let text = name.text();
            if text.as_bytes() != &self[start..start + len] {
                self.edit(|bytes| drop(bytes.splice(start..start + len, text.bytes())));
            }
            at = start + text.len();
        }
    }
}

/// Whether there are names among the keys; a map has to be sorted anew when they change.
fn are_named<'a>(keys: impl IntoIterator<Item = &'a Data>) -> bool {
    keys.into_iter().any(|key| next_name(key, 0).is_some())
}

impl<V: VisitIds> VisitIds for BTreeMap<Data, V> {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if !are_named(self.keys()) {
            return self.values_mut().for_each(|value| value.names(visit));
        }
        let visited = std::mem::take(self).into_iter().map(|(mut key, mut value)| {
            key.names(visit);
            value.names(visit);
            (key, value)
        });
        *self = visited.collect();
    }
}

impl VisitIds for BTreeSet<Data> {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if are_named(self.iter()) {
            let visited = std::mem::take(self).into_iter().map(|mut data| {
                data.names(visit);
                data
            });
            *self = visited.collect();
        }
    }
}

impl Deref for Data {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl Borrow<[u8]> for Data {
    #[inline]
    fn borrow(&self) -> &[u8] {
        self
    }
}

impl From<&[u8]> for Data {
    fn from(bytes: &[u8]) -> Self {
        Self(SmallVec::from_slice(bytes))
    }
}

impl From<Vec<u8>> for Data {
    fn from(bytes: Vec<u8>) -> Self {
        // Equal data lies in equal places.
        if bytes.len() <= 40 { Self::from(&bytes[..]) } else { Self(bytes.into()) }
    }
}

impl From<&str> for Data {
    fn from(text: &str) -> Self {
        text.as_bytes().into()
    }
}

impl From<String> for Data {
    fn from(text: String) -> Self {
        text.into_bytes().into()
    }
}

impl From<i64> for Data {
    fn from(number: i64) -> Self {
        number.to_string().into()
    }
}

impl fmt::Debug for Data {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.short())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::names::unique_id;

    #[test]
    fn names_are_found_in_bytes_and_replaced() {
        let mut data = Data::from(format!("{{\"a\":\"{}\",\"b\":\"{}\"}}", unique_id(16), unique_id(33)));
        assert_eq!(data.short(), "{\"a\":\"<2.0>\",\"b\":\"<3.1>\"}");
        data.names(&mut |name| match name {
            Id::Owner(who) => *who += 16,
            _ => panic!("only ids are inside"),
        });
        assert_eq!(data.short(), "{\"a\":\"<3.0>\",\"b\":\"<4.1>\"}");
        let mut time = Data::from("1700000000");
        time.names(&mut |_| panic!("the time is no name"));
    }

    #[test]
    fn sets_are_sorted_anew() {
        let mut set = BTreeSet::from([unique_id(1).into(), unique_id(2).into(), Data::from("x")]);
        set.names(&mut |name| {
            if let Id::Owner(who) = name {
                *who = 3 - *who;
            }
        });
        assert_eq!(set, BTreeSet::from([unique_id(1).into(), unique_id(2).into(), Data::from("x")]));
    }
}
