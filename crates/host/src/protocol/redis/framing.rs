//! Splits both directions of a Redis connection into frames, writes requests and reads replies.

use overtake_sim::names::Data;
use overtake_sim::stores::redis::Command;

use super::request::{Parser, ProtocolError, name};
use super::resp;

/// Keeps the words as they were sent, with any ids unchanged.
fn take_request(input: &mut &[u8]) -> Result<Option<Command>, ProtocolError> {
    Parser::default().parse(input, |word| Data::from(word))
}

pub fn request_len(bytes: &[u8]) -> Option<usize> {
    let mut rest = bytes;
    take_request(&mut rest).map_or(Some(bytes.len()), |command| command.map(|_| bytes.len() - rest.len()))
}

pub fn reply_len(bytes: &[u8]) -> Option<usize> {
    Some(bytes.len() - Value::parse(bytes)?.1.len())
}

/// The words of a request. A malformed one has none.
pub fn words(mut request: &[u8]) -> Command {
    take_request(&mut request).ok().flatten().unwrap_or_default()
}

pub fn request(words: &[&[u8]]) -> Vec<u8> {
    let mut bytes = Vec::new();
    resp::head(&mut bytes, '*', words.len());
    words.iter().for_each(|word| resp::bulk(&mut bytes, '$', word));
    bytes
}

/// The command with `default` as the user that it logs in. A server without a configuration accepts any password then.
pub fn as_default_user(mut command: Command) -> Command {
    match (&*name(&command), &mut command[..]) {
        ("AUTH", [_, _]) => command.insert(1, "default".into()),
        ("AUTH", [_, user, _]) => *user = "default".into(),
        ("HELLO", [_, _, option, user, _, ..] | [_, _, _, _, option, user, _])
            if option.eq_ignore_ascii_case(b"AUTH") =>
        {
            *user = "default".into();
        }
        _ => {}
    }
    command
}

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
    fn parse(bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let (head, mut rest) = bytes.split_at(bytes.iter().position(|byte| *byte == b'\n')? + 1);
        let head = head.strip_suffix(b"\r\n").unwrap_or(&head[..head.len() - 1]);
        let (kind, text) = head.split_first().map_or((b'+', head), |(kind, text)| (*kind, text));
        let len = str::from_utf8(text).ok().and_then(|len| usize::try_from(len.parse::<i64>().ok()?).ok());
        let value = match (kind, len) {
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

    /// The value in a whole frame.
    pub fn of(frame: &'a [u8]) -> Self {
        Self::parse(frame).map_or(Self::Nil, |(value, _)| value)
    }

    pub fn text(&self) -> &'a [u8] {
        if let Self::Text(_, text) = self { text } else { &[] }
    }

    pub fn elements(&self) -> &[Self] {
        if let Self::Many(_, elements) = self { elements } else { &[] }
    }

    /// The word with which a message, or the reply to a change of subscriptions, starts.
    pub fn topic(&self) -> &'a [u8] {
        if let [first, _, _, ..] = self.elements() { first.text() } else { &[] }
    }
}

#[cfg(test)]
mod tests {
    use overtake_sim::stores::redis::Reply;

    use super::*;
    use crate::proptests::assert_frames;

    #[test]
    fn requests_are_arrays_or_inline_commands() {
        let requests: [&[u8]; 3] = [&request(&[b"GET", b"a\r\nb"]), b"GET \"a\\r\\nb\"\n", b"\r\nGET \"a\\r\\nb\"\r\n"];
        assert_frames(request_len, &requests);
        for request in requests {
            assert_eq!(words(request), ["GET", "a\r\nb"].map(Data::from));
        }
        assert_eq!(request_len(b"*1\r\n:1\r\nPING\r\n"), Some(14));
    }

    #[test]
    fn replies_of_both_versions_are_split() {
        let text = || Reply::Bulk("a\r\nb".into());
        let map = Reply::Map(vec![(text(), Reply::Set(vec![Reply::Int(1), Reply::Nil]))]);
        for version in [2, 3] {
            let replies = [&Reply::ok(), &Reply::NoList, &text(), &map].map(|reply| resp::encode(reply, version));
            assert_frames(reply_len, &replies);
            assert_eq!(Value::of(&replies[3]).elements()[0].text(), b"a\r\nb");
        }
    }
}
