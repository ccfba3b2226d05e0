//! The values of Redis's protocol.

use crate::real::data::{list, masked, quoted, set};
use crate::real::protocol::{line, number};

/// A value in either version of the protocol.
#[derive(Debug)]
pub enum Value<'a> {
    Nil,
    /// The byte that gives the type, and the text.
    Text(u8, &'a [u8]),
    /// The same, and the elements. A map has two for each pair.
    Many(u8, Vec<Value<'a>>),
}

impl<'a> Value<'a> {
    /// The first value, and what follows it.
    pub fn parse(bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let (head, mut rest) = line(bytes)?;
        let (kind, text) = head.split_first().map_or((b'+', head), |(kind, text)| (*kind, text));
        let value = match (kind, number(text).and_then(|len| usize::try_from(len).ok())) {
            (b'_', _) | (b'$' | b'*', None) => Self::Nil,
            (b'$' | b'=' | b'!', Some(len)) => Self::Text(kind, &rest.split_off(..len + 2)?[..len]),
            (b'*' | b'~' | b'>' | b'%', Some(len)) => {
                let mut next = || Self::parse(rest).inspect(|(_, after)| rest = after).map(|(value, _)| value);
                let len = if kind == b'%' { 2 * len } else { len };
                Self::Many(kind, (0..len).map(|_| next()).collect::<Option<_>>()?)
            }
            _ => Self::Text(kind, text),
        };
        Some((value, rest))
    }

    pub fn of(frame: &'a [u8]) -> Self {
        Self::parse(frame).map_or(Self::Nil, |(value, _)| value)
    }

    pub fn text(&self) -> &'a [u8] {
        if let Self::Text(_, text) = self { text } else { &[] }
    }

    pub fn elements(&self) -> &[Self] {
        if let Self::Many(_, elements) = self { elements } else { &[] }
    }

    /// The value as text. The order of a map or a set does not show, and that of a list does.
    pub fn describe(&self) -> String {
        match self {
            Self::Nil => "nil".into(),
            // The wording of an error depends on the version.
            Self::Text(b'-' | b'!', text) => {
                format!("the error {}", masked(text).split(' ').next().unwrap_or_default())
            }
            Self::Text(b'$' | b'=', text) => quoted(text),
            Self::Text(_, text) => masked(text),
            Self::Many(b'%', _) => self.describe_unordered(2),
            Self::Many(b'~', _) => self.describe_unordered(1),
            Self::Many(_, values) => list(values.iter().map(Self::describe)),
        }
    }

    /// The same for a list whose entries come in any order, each as `width` elements.
    pub fn describe_unordered(&self, width: usize) -> String {
        let Self::Many(_, values) = self else { return self.describe() };
        set(values.chunks(width).map(|entry| entry.iter().map(Self::describe).collect::<Vec<_>>().join(": ")))
    }

    /// The word with which a message, or the reply to a change of subscriptions, starts.
    pub fn topic(&self) -> &'a [u8] {
        if let [first, _, _, ..] = self.elements() { first.text() } else { &[] }
    }
}
