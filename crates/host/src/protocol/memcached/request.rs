//! Splits memcached's text protocol into commands. Keys and data are arbitrary bytes, kept as encoded strings.

use overtake_sim::names::encode_bytes;
use overtake_sim::stores::dht::metadata::MAX_ITEM_SIZE;

pub(super) const ERROR: &str = "ERROR";
pub(super) const MALFORMED: &str = "CLIENT_ERROR bad command line format";

const MAX_KEY: usize = 250;
const MAX_LINE: usize = 1 << 20;
const BINARY_PROTOCOL_MAGIC: u8 = 0x80;

/// A command as it was received.
#[derive(Debug, PartialEq, Eq)]
pub struct Command {
    pub(super) words: Vec<String>,
    pub(super) noreply: bool,
    pub(super) block: Block,
}

/// What follows the command line.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Block {
    /// Empty for a command without data.
    Data(Vec<u8>),
    TooLarge,
    /// The command is rejected with this line.
    Invalid(&'static str),
    /// The input is of a kind whose end cannot be found.
    Unreadable(&'static str),
}

impl Command {
    pub(super) fn is_quit(&self) -> bool {
        self.words == ["quit"]
    }

    /// The reply for an error. As in memcached, `noreply` suppresses errors too.
    pub(super) fn rejection(&self, line: &str) -> String {
        if self.noreply { String::new() } else { format!("{line}\r\n") }
    }
}

/// Reports an oversized item at once, and discards its data as it arrives.
#[derive(Default)]
pub(crate) struct Parser {
    skip: usize,
}

impl Parser {
    /// Takes the next command off the input, or returns `None` until it is complete.
    pub fn next(&mut self, input: &mut Vec<u8>) -> Option<Command> {
        self.discard(input);
        let (command, len) = parse(input)?;
        self.skip = len;
        self.discard(input);
        Some(command)
    }

    fn discard(&mut self, input: &mut Vec<u8>) {
        self.skip -= input.drain(..self.skip.min(input.len())).len();
    }
}

/// The next command, taken off the bytes; `None` until all of it is there.
pub fn next(input: &mut Vec<u8>) -> Option<Command> {
    let (command, len) = first(input)?;
    input.drain(..len);
    Some(command)
}

/// The first command and its length in bytes, once all of it is there.
pub(super) fn first(input: &[u8]) -> Option<(Command, usize)> {
    let (command, len) = parse(input)?;
    let len = if matches!(command.block, Block::Unreadable(_)) { input.len() } else { len };
    (len <= input.len()).then_some((command, len))
}

/// The words of the first line, and what follows that line.
pub fn split_line(bytes: &[u8]) -> Option<(Vec<&[u8]>, &[u8])> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    let line = bytes[..end].strip_suffix(b"\r").unwrap_or(&bytes[..end]);
    Some((line.split(|byte| *byte == b' ').filter(|word| !word.is_empty()).collect(), &bytes[end + 1..]))
}

/// The first command and its length in bytes, which exceeds the input if the rest is to be discarded.
fn parse(input: &[u8]) -> Option<(Command, usize)> {
    let unreadable = |what| (Command { words: Vec::new(), noreply: false, block: Block::Unreadable(what) }, usize::MAX);
    if *input.first()? == BINARY_PROTOCOL_MAGIC {
        return Some(unreadable("the binary protocol"));
    }
    let head = &input[..input.len().min(MAX_LINE)];
    let Some((mut words, after)) = split_line(head) else {
        return (input.len() >= MAX_LINE).then(|| unreadable("command lines of more than 1 MiB"));
    };
    let line_len = head.len() - after.len();
    let rest = &input[line_len..];
    let noreply = match words[..] {
        [b"get" | b"gets" | b"gat" | b"gats" | [b'm', _], ..] | [b"delete", _] => false,
        [_, .., b"noreply"] => true,
        _ => false,
    };
    words.truncate(words.len() - usize::from(noreply));
    let (block, len) = match declared_length(&words) {
        Err(line) => (Block::Invalid(line), 0),
        Ok(None) => (Block::Data(Vec::new()), 0),
        Ok(Some(len)) if len > MAX_ITEM_SIZE => (Block::TooLarge, len + 2),
        Ok(Some(len)) => match rest.get(..len + 2)?.strip_suffix(b"\r\n") {
            Some(data) => (Block::Data(data.to_vec()), len + 2),
            None => (Block::Invalid("CLIENT_ERROR bad data chunk"), len + 2),
        },
    };
    Some((Command { words: words.into_iter().map(encode_bytes).collect(), noreply, block }, line_len + len))
}

/// The length of the data block. After an invalid command line, memcached reads the data as the next command.
fn declared_length(words: &[&[u8]]) -> Result<Option<usize>, &'static str> {
    let (key, length) = match *words {
        [b"ms", key, length, ..] => (key, length),
        [b"ms", _] => return Err(MALFORMED),
        [name @ (b"set" | b"add" | b"replace" | b"append" | b"prepend" | b"cas"), ..] => {
            if words.len() != 5 + usize::from(name == b"cas") {
                return Err(ERROR);
            }
            number::<u32>(words[2])?;
            number::<i64>(words[3])?;
            words.get(5).map(|version| number::<u64>(version)).transpose()?;
            (words[1], words[4])
        }
        _ => return Ok(None),
    };
    match number::<i32>(length)? {
        length @ 0.. if key.len() <= MAX_KEY => Ok(Some(length as usize)),
        _ => Err(MALFORMED),
    }
}

pub(super) fn number<T: std::str::FromStr>(word: &[u8]) -> Result<T, &'static str> {
    String::from_utf8_lossy(word).parse().map_err(|_| MALFORMED)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::proptests::{feed, seeded, token_soup};

    const TOKENS: &[&[u8]] = &[
        b"\nset k 0 0",
        b"\ncas k 1 0 1",
        b"\nms k",
        b"\nget",
        b" 0",
        b" 1",
        b" -1",
        b" 2000000",
        b" 18446744073709551615",
        b" noreply",
        b"\r\n",
        b"\r\na\r\n",
    ];

    fn parse_all(bytes: &[u8], size: usize) -> Vec<Command> {
        let mut parser = Parser::default();
        feed(bytes, size, |input| Ok::<_, ()>(parser.next(input))).0
    }

    proptest! {
        #![proptest_config(seeded())]

        #[test]
        fn any_data_round_trips(data in vec(any::<u8>(), 0..40), flags: u32, size in 1..30usize) {
            let line = format!("set k {flags} 0 {}", data.len());
            let mut bytes = [line.as_bytes(), b"\r\n", &data, b"\r\n"].concat();
            let words = line.split(' ').map(Into::into).collect();
            let expected = Command { words, noreply: false, block: Block::Data(data) };
            prop_assert_eq!(&parse_all(&bytes, size)[..], std::slice::from_ref(&expected));
            prop_assert_eq!(next(&mut bytes), Some(expected));
            prop_assert!(bytes.is_empty());
        }

        #[test]
        fn segmentation_never_changes_the_result(bytes in token_soup(TOKENS), size in 1..9usize) {
            prop_assert_eq!(parse_all(&bytes, size), parse_all(&bytes, usize::MAX));
        }
    }
}
