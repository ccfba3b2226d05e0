//! Framing of MongoDB's wire protocol: `OP_MSG`, and `OP_QUERY` for the handshake.

use bson::{Document, RawBsonRef, RawDocument};
use overtake_sim::stores::documents::limits::MAX_SIZE;

use super::error::{Code, Error, Result};

/// The largest message, as in MongoDB.
pub const MAX_MESSAGE_SIZE: usize = 48_000_000;
/// The deepest nesting of a command, as in MongoDB.
const MAX_NESTING: usize = 200;
/// A command may exceed the largest document by this much.
const COMMAND_OVERHEAD: usize = 16 << 10;

const HEAD: usize = 16;
const OP_MSG: i32 = 2013;
const OP_QUERY: i32 = 2004;
const OP_REPLY: i32 = 1;
const CHECKSUM: i32 = 1;
const MORE_TO_COME: i32 = 2;

/// What a reply has to say of the message that it answers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Asked {
    number: i32,
    protocol: i32,
}

/// A message from a client.
pub struct Frame {
    pub asked: Asked,
    /// The body, with document sequences as fields.
    pub command: Result<Document>,
    pub expects_reply: bool,
    /// The length is invalid, so the start of the next message is unknown.
    pub is_fatal: bool,
}

fn word(bytes: &[u8], at: usize) -> Option<i32> {
    Some(i32::from_le_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
}

/// The first message, once all of it is there, or its declared length if that is invalid.
pub fn first_message(input: &[u8]) -> Option<std::result::Result<&[u8], i32>> {
    let declared = word(input.get(..HEAD)?, 0)?;
    match usize::try_from(declared) {
        Ok(length @ HEAD..=MAX_MESSAGE_SIZE) => input.get(..length).map(Ok),
        _ => Some(Err(declared)),
    }
}

/// The flags of an `OP_MSG`, and none for any other message.
fn flags(message: &[u8]) -> i32 {
    word(message, HEAD).filter(|_| word(message, 12) == Some(OP_MSG)).unwrap_or_default()
}

/// Whether the server answers this message.
pub fn expects_reply(message: &[u8]) -> bool {
    flags(message) & MORE_TO_COME == 0
}

/// The body of a whole message from a client, with document sequences as fields.
pub fn read_command(message: &[u8]) -> Result<Document> {
    match word(message, 12).ok_or_else(truncated)? {
        OP_MSG => read_sections(&message[HEAD..], flags(message)),
        OP_QUERY => read_query(&message[HEAD..]),
        other => Err(Error::unsupported(format!("the opcode {other}"))),
    }
}

/// Takes the next message off the input, once all of it is there.
pub fn take_frame(input: &mut Vec<u8>) -> Option<Frame> {
    let asked = Asked { number: word(input, 4)?, protocol: word(input, 12)? };
    let (length, command, expects_reply, is_fatal) = match first_message(input)? {
        Ok(message) => (message.len(), read_command(message), expects_reply(message), false),
        Err(declared) => {
            let why = format!("message length {declared} is not between {HEAD} and {MAX_MESSAGE_SIZE}");
            (input.len(), Err(Error::new(Code::ProtocolError, why)), true, true)
        }
    };
    input.drain(..length);
    Some(Frame { asked, command, expects_reply, is_fatal })
}

/// The next message, taken off the bytes, and its document with sequences of documents as fields.
///
/// # Panics
/// If the message is malformed.
pub fn next(input: &mut Vec<u8>) -> Option<(Asked, Document)> {
    let frame = take_frame(input)?;
    Some((frame.asked, frame.command.expect("a well-formed message")))
}

fn truncated() -> Error {
    Error::new(Code::InvalidBSON, "a length does not fit the message")
}

fn invalid(error: impl std::fmt::Display) -> Error {
    Error::new(Code::InvalidBSON, error.to_string())
}

/// Takes off a block that starts with its own length.
fn take_block<'a>(bytes: &mut &'a [u8]) -> Result<&'a [u8]> {
    let length = word(bytes, 0).and_then(|length| usize::try_from(length).ok()).filter(|length| *length > 4);
    length.and_then(|length| bytes.split_off(..length)).ok_or_else(truncated)
}

fn take_name<'a>(bytes: &mut &'a [u8]) -> Result<&'a str> {
    let name = std::ffi::CStr::from_bytes_until_nul(bytes).map_err(invalid)?.to_str().map_err(invalid)?;
    *bytes = &bytes[name.len() + 1..];
    Ok(name)
}

fn take_document(bytes: &mut &[u8]) -> Result<Document> {
    let block = take_block(bytes)?;
    if block.len() > MAX_SIZE + COMMAND_OVERHEAD {
        return Err(Code::BSONObjectTooLarge.into());
    }
    check_nesting(block)?;
    RawDocument::from_bytes(block).and_then(Document::try_from).map_err(invalid)
}

/// Walks the document without recursion, so that the recursive decoder cannot overflow the stack.
fn check_nesting(document: &[u8]) -> Result<()> {
    let mut pending = vec![(document, 0)];
    while let Some((bytes, depth)) = pending.pop() {
        if depth > MAX_NESTING {
            return Err(Error::new(Code::Overflow, format!("BSON is nested more than {MAX_NESTING} levels deep")));
        }
        for element in RawDocument::from_bytes(bytes).map_err(invalid)? {
            let nested = match element.map_err(invalid)?.1 {
                RawBsonRef::Document(document) => document.as_bytes(),
                RawBsonRef::Array(array) => array.as_bytes(),
                RawBsonRef::JavaScriptCodeWithScope(code) => code.scope.as_bytes(),
                _ => continue,
            };
            pending.push((nested, depth + 1));
        }
    }
    Ok(())
}

/// The command follows the flags, a namespace and two numbers.
fn read_query(body: &[u8]) -> Result<Document> {
    let mut rest = body.get(4..).ok_or_else(truncated)?;
    take_name(&mut rest)?;
    take_document(&mut rest.get(8..).ok_or_else(truncated)?)
}

fn read_sections(body: &[u8], flags: i32) -> Result<Document> {
    let end = body.len().saturating_sub(if flags & CHECKSUM == 0 { 0 } else { 4 });
    let mut rest = body.get(4..end).ok_or_else(truncated)?;
    let (mut command, mut sequences) = (None, Document::new());
    while let Some(kind) = rest.split_off_first() {
        match kind {
            0 if command.is_none() => command = Some(take_document(&mut rest)?),
            1 => {
                let mut sequence = &take_block(&mut rest)?[4..];
                let name = take_name(&mut sequence)?;
                let mut documents = Vec::new();
                while !sequence.is_empty() {
                    documents.push(take_document(&mut sequence)?);
                }
                sequences.insert(name, documents);
            }
            _ => return Err(Error::new(Code::ProtocolError, format!("unexpected section of kind {kind}"))),
        }
    }
    let mut command = command.ok_or_else(|| Error::new(Code::ProtocolError, "the message has no body"))?;
    command.extend(sequences);
    Ok(command)
}

/// A message with the reply, in the protocol of the one that it answers.
pub fn message(asked: Asked, reply: &Document) -> Vec<u8> {
    let head = |protocol: i32| [[0; 4], [0; 4], asked.number.to_le_bytes(), protocol.to_le_bytes()].concat();
    let start = match asked.protocol {
        // Flags, no cursor, from the first document on, one document.
        OP_QUERY => [head(OP_REPLY), [8, 0, 0, 0].into(), vec![0; 12], [1, 0, 0, 0].into()].concat(),
        _ => [head(OP_MSG), vec![0; 5]].concat(),
    };
    finish(start, reply)
}

/// Where the document of a reply starts. A server sends no document sequences.
pub fn reply_offset(reply: &[u8]) -> usize {
    HEAD + if word(reply, 12) == Some(OP_REPLY) { 20 } else { 5 }
}

/// Appends the document to the start of a message, and fills in the length.
pub fn finish(mut bytes: Vec<u8>, document: &Document) -> Vec<u8> {
    document.to_writer(&mut bytes).expect("the document is valid");
    let length = (bytes.len() as i32).to_le_bytes();
    bytes[..4].copy_from_slice(&length);
    bytes
}

#[cfg(test)]
mod tests {
    use bson::{Bson, doc};
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::Index;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn documents() -> impl Strategy<Value = Document> {
        let leaf = prop_oneof![
            Just(Bson::Null),
            any::<bool>().prop_map(Bson::from),
            any::<i32>().prop_map(Bson::from),
            any::<i64>().prop_map(Bson::from),
            ".{0,8}".prop_map(Bson::from),
        ];
        let document = |values: BoxedStrategy<Bson>| vec(("[a-z$.]{0,4}", values), 0..4).prop_map(Document::from_iter);
        let nest = move |inner: BoxedStrategy<Bson>| {
            prop_oneof![vec(inner.clone(), 0..4).prop_map(Bson::Array), document(inner).prop_map(Bson::Document)]
        };
        document(leaf.prop_recursive(3, 16, 4, nest).boxed())
    }

    /// An `OP_MSG` with a body and a sequence of one document.
    fn encode(body: &Document, item: &Document) -> Vec<u8> {
        let sequence = [b"documents\0".to_vec(), item.to_vec().unwrap()].concat();
        let mut bytes = message(Asked::default(), body);
        bytes.push(1);
        bytes.extend((sequence.len() as i32 + 4).to_le_bytes());
        bytes.extend(sequence);
        let length = (bytes.len() as i32).to_le_bytes();
        bytes[..4].copy_from_slice(&length);
        bytes
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(2000) })]

        #[test]
        fn a_message_survives_any_split(mut body in documents(), item in documents(), split: Index) {
            let bytes = encode(&body, &item);
            let (first, second) = bytes.split_at(split.index(bytes.len()));
            let mut input = first.to_vec();
            prop_assert!(take_frame(&mut input).is_none());
            input.extend(second);
            body.insert("documents", vec![item]);
            prop_assert_eq!(next(&mut input).unwrap().1, body);
            prop_assert!(input.is_empty());
        }

        #[test]
        fn damage_does_not_reach_the_next_message(body in documents(), damage in vec(any::<(Index, u8)>(), 1..6)) {
            let mut input = encode(&body, &body);
            for (at, byte) in damage {
                *at.get_mut(&mut input[4..]) = byte;
            }
            input.extend(message(Asked::default(), &doc! { "ping": 1 }));
            prop_assert!(!take_frame(&mut input).unwrap().is_fatal);
            prop_assert_eq!(next(&mut input).unwrap().1, doc! { "ping": 1 });
        }

        #[test]
        fn the_parser_waits_only_for_valid_lengths(
            length in prop_oneof![0..64, any::<i32>()],
            opcode in prop_oneof![Just(OP_MSG), Just(OP_QUERY)],
            body in vec(0..8_u8, 0..48),
        ) {
            let mut input = [[length, 0, 0, opcode].map(i32::to_le_bytes).concat(), body].concat();
            let is_incomplete = (input.len() as i32 + 1..=MAX_MESSAGE_SIZE as i32).contains(&length);
            prop_assert_eq!(take_frame(&mut input).is_none(), is_incomplete);
        }
    }
}
