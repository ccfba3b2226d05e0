//! Parses Redis requests: flat arrays of bulk strings, and inline commands.
//!
//! Requests cannot nest, and a declared length is checked before its bytes are awaited.

use std::fmt;

use overtake_sim::names::Data;
use overtake_sim::stores::redis::Command;

const MAX_LINE: usize = 64 << 10;
const MAX_ARGUMENTS: i64 = 1 << 20;
const MAX_COMMAND_BYTES: usize = 64 << 20;

/// The name of a command, in upper case.
pub fn name(command: &[Data]) -> String {
    command.first().map(|name| name.text().to_uppercase()).unwrap_or_default()
}

/// Input after which the next request cannot be found, so the connection has to be closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProtocolError {
    LineTooLong,
    ArrayLength,
    BulkLength,
    ExpectedBulk(u8),
    UnbalancedQuotes,
}

impl fmt::Display for ProtocolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LineTooLong => write!(f, "too big inline request (at most {} KiB)", MAX_LINE >> 10),
            Self::ArrayLength => write!(f, "invalid multibulk length (at most {MAX_ARGUMENTS} arguments)"),
            Self::BulkLength => write!(f, "invalid bulk length (at most {} MiB per command)", MAX_COMMAND_BYTES >> 20),
            Self::ExpectedBulk(found) => write!(f, "expected '$', got '{}'", found.escape_ascii()),
            Self::UnbalancedQuotes => f.write_str("unbalanced quotes in request"),
        }
    }
}

/// Holds the arguments of a command that has arrived in part.
#[derive(Default)]
pub struct Parser {
    words: Command,
    missing: usize,
    bytes: usize,
}

impl Parser {
    /// Takes the next command off the input, or returns `None` until it is complete.
    pub fn next(&mut self, input: &mut Vec<u8>) -> Result<Option<Command>, ProtocolError> {
        let mut rest = &input[..];
        let command = self.parse(&mut rest, Data::from_program);
        input.drain(..input.len() - rest.len());
        command
    }

    /// Advances the input over what it has read. `wrap` makes a word of its bytes.
    pub fn parse(&mut self, input: &mut &[u8], wrap: impl Fn(&[u8]) -> Data) -> Result<Option<Command>, ProtocolError> {
        while self.words.is_empty() || self.missing > 0 {
            let Some(end) = input.iter().take(MAX_LINE).position(|byte| *byte == b'\n') else {
                return if input.len() < MAX_LINE { Ok(None) } else { Err(ProtocolError::LineTooLong) };
            };
            let (line, mut rest) = input.split_at(end + 1);
            match (self.missing, line[0]) {
                (0, b'*') => {
                    let count = length(line).filter(|count| *count <= MAX_ARGUMENTS);
                    self.missing = count.ok_or(ProtocolError::ArrayLength)?.max(0) as usize;
                }
                (0, _) => self.words = inline(line, &wrap).ok_or(ProtocolError::UnbalancedQuotes)?,
                (_, b'$') => {
                    let allowed = 0..=(MAX_COMMAND_BYTES - self.bytes) as i64;
                    let len =
                        length(line).filter(|len| allowed.contains(len)).ok_or(ProtocolError::BulkLength)? as usize;
                    let Some(word) = rest.split_off(..len + 2) else { return Ok(None) };
                    self.words.push(wrap(&word[..len]));
                    self.missing -= 1;
                    self.bytes += len;
                }
                (_, found) => return Err(ProtocolError::ExpectedBulk(found)),
            }
            *input = rest;
        }
        Ok(Some(std::mem::take(self).words))
    }
}

fn length(line: &[u8]) -> Option<i64> {
    str::from_utf8(&line[1..]).ok()?.strip_suffix("\r\n")?.parse().ok()
}

/// Splits a line as `redis-cli` does. Returns `None` if a quote is not closed, or not followed by a space.
fn inline(line: &[u8], wrap: impl Fn(&[u8]) -> Data) -> Option<Command> {
    let (mut words, mut rest) = (Vec::new(), line.trim_ascii_start());
    while !rest.is_empty() {
        let mut word = Vec::new();
        while let Some(&byte) = rest.split_off_first().filter(|byte| !byte.is_ascii_whitespace()) {
            match byte {
                b'"' | b'\'' => rest = quoted(byte, rest, &mut word)?,
                _ => word.push(byte),
            }
        }
        words.push(wrap(&word));
        rest = rest.trim_ascii_start();
    }
    Some(words)
}

/// Unescapes the input up to the closing quote, and returns what follows that.
fn quoted<'a>(quote: u8, mut input: &'a [u8], word: &mut Vec<u8>) -> Option<&'a [u8]> {
    loop {
        let (byte, len) = match (quote, input) {
            (_, []) => return None,
            (_, [first, rest @ ..]) if *first == quote => {
                return rest.first().is_none_or(u8::is_ascii_whitespace).then_some(rest);
            }
            (b'"', [b'\\', b'x', high, low, ..]) if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (u8::from_str_radix(str::from_utf8(&input[2..4]).ok()?, 16).ok()?, 4)
            }
            (b'"', [b'\\', b'a', ..]) => (7, 2),
            (b'"', [b'\\', b'b', ..]) => (8, 2),
            (b'"', [b'\\', b'n', ..]) => (b'\n', 2),
            (b'"', [b'\\', b'r', ..]) => (b'\r', 2),
            (b'"', [b'\\', b't', ..]) => (b'\t', 2),
            (b'"', [b'\\', escaped, ..]) | (_, [b'\\', escaped @ b'\'', ..]) => (*escaped, 2),
            (_, [first, ..]) => (*first, 1),
        };
        word.push(byte);
        input = &input[len..];
    }
}

#[cfg(test)]
mod tests {
    use overtake_sim::stores::redis::Reply;
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::proptests::{feed, seeded, token_soup};

    const TOKENS: &[&[u8]] = &[
        b"*1\r\n",
        b"*2\r\n",
        b"$1\r\na\r\n",
        b"*",
        b"$",
        b"-1",
        b"0",
        b"9223372036854775807",
        b"\r\n",
        b"\n",
        b" ",
        b"\"",
        b"'",
        b"\\",
        b"x41",
    ];

    fn parse(bytes: &[u8], size: usize) -> (Vec<Command>, Option<ProtocolError>) {
        let mut parser = Parser::default();
        feed(bytes, size, |input| parser.next(input))
    }

    fn command() -> impl Strategy<Value = Command> {
        vec(vec(any::<u8>(), 0..12).prop_map(Data::from), 1..4)
    }

    proptest! {
        #![proptest_config(seeded())]

        #[test]
        fn arrays_round_trip(commands in vec(command(), 0..4), size in 1..30usize) {
            let mut bytes = Vec::new();
            for command in &commands {
                super::super::resp::write(&Reply::Array(command.iter().map(Reply::from).collect()), 2, &mut bytes);
            }
            prop_assert_eq!(parse(&bytes, size), (commands, None));
        }

        #[test]
        fn quoted_words_round_trip(command in command(), size in 1..30usize) {
            let words: Vec<String> = command.iter().map(|word| format!("\"{}\"", word.escape_ascii())).collect();
            prop_assert_eq!(parse((words.join(" ") + "\n").as_bytes(), size), (vec![command], None));
        }

        #[test]
        fn segmentation_never_changes_the_result(bytes in token_soup(TOKENS), size in 1..9usize) {
            prop_assert_eq!(parse(&bytes, size), parse(&bytes, usize::MAX));
        }
    }
}
