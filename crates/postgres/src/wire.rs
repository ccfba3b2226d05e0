//! Messages of the wire protocol. `postgres-protocol` writes requests and reads replies; a server's side is here.

use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{ErrorFields, Message};
use postgres_protocol::message::frontend;

/// The type, and then the length.
const HEADER: usize = 5;

/// The length of the first message, once all of it is there.
pub fn message_len(bytes: &[u8]) -> Option<usize> {
    let len = 1 + u32::from_be_bytes(*bytes.get(1..)?.first_chunk()?).max(4) as usize;
    (len <= bytes.len()).then_some(len)
}

/// The type and the body of each complete message.
pub fn split(mut bytes: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || bytes.split_off(..message_len(bytes)?).map(|message| (message[0], &message[HEADER..])))
}

/// In place of the protocol's version, this starts a request to cancel a statement.
pub const CANCEL: u32 = 80_877_102;
/// The same for a request for TLS.
pub const TLS: u32 = 80_877_103;
/// The same for a request for GSSAPI.
pub const GSSAPI: u32 = 80_877_104;

/// The length of the first request, and the type of its last message, once all of it is there. A request has the
/// messages up to one after which the client may wait.
pub fn first_request(bytes: &[u8]) -> Option<(usize, u8)> {
    let mut len = 0;
    let (last, _) = split(bytes).find(|(kind, body)| {
        len += HEADER + body.len();
        b"QSHFcfX".contains(kind)
    })?;
    Some((len, last))
}

/// Whether the request runs each portal that it binds to its end, and uses no portal of an earlier request.
pub(crate) fn is_self_contained(request: &[u8], reply: &[u8]) -> bool {
    let mut is_bound = false;
    let are_paired = split(request).all(|(kind, body)| match (kind, body) {
        // Only the unnamed portal is closed after its request.
        (b'B', [0, ..]) => !std::mem::replace(&mut is_bound, true),
        (b'E', [0, ..]) => std::mem::take(&mut is_bound),
        (b'D', [b'P', 0]) => is_bound,
        (b'C' | b'D', [b'S', ..]) | (b'Q' | b'P' | b'S', _) => true,
        _ => false,
    });
    are_paired && !is_bound && split(reply).all(|(kind, _)| kind != b's')
}

/// The message with this type and this body.
pub fn message(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

/// Reads the fields of a message's body.
#[derive(Debug)]
pub struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    /// A string, without its terminator.
    pub fn string(&mut self) -> Option<&'a [u8]> {
        let end = self.0.iter().position(|byte| *byte == 0)?;
        Some(&self.0.split_off(..=end)?[..end])
    }

    /// A list after its 16-bit length.
    pub(crate) fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.short()?).map(|_| item(self)).collect()
    }

    pub(crate) fn short(&mut self) -> Option<u16> {
        Some(u16::from_be_bytes(self.0.split_off(..2)?.try_into().ok()?))
    }

    /// A 32-bit integer.
    pub fn integer(&mut self) -> Option<u32> {
        Some(u32::from_be_bytes(self.0.split_off(..4)?.try_into().ok()?))
    }

    /// A parameter or a column, which may be null.
    pub(crate) fn value(&mut self) -> Option<Option<&'a [u8]>> {
        match self.integer()? {
            u32::MAX => Some(None),
            len => self.0.split_off(..len as usize).map(Some),
        }
    }
}

pub(crate) fn written(write: impl FnOnce(&mut BytesMut) -> std::io::Result<()>) -> Vec<u8> {
    let mut buffer = BytesMut::new();
    write(&mut buffer).expect("the checker's own messages are valid");
    buffer.into()
}

pub(crate) fn query(sql: &str) -> Vec<u8> {
    written(|buffer| frontend::query(sql, buffer))
}

pub(crate) fn sync() -> Vec<u8> {
    message(b'S', &[])
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into()
}

/// The valid messages of a reply.
pub(crate) fn parse(bytes: &[u8]) -> impl Iterator<Item = Message> {
    split(bytes).filter_map(|(kind, body)| Message::parse(&mut message(kind, body)[..].into()).ok().flatten())
}

/// The SQLSTATE and the message of an error.
pub(crate) fn error_of(mut fields: ErrorFields<'_>) -> [String; 2] {
    let mut error = <[String; 2]>::default();
    while let Ok(Some(field)) = fields.next() {
        match field.type_() {
            b'C' => error[0] = text(field.value_bytes()),
            b'M' => error[1] = text(field.value_bytes()),
            _ => {}
        }
    }
    error
}

/// What a reply says about its statements.
#[derive(Debug, Default)]
pub(crate) struct Summary {
    /// The first word of each command tag.
    pub tags: Vec<String>,
    pub error: Option<[String; 2]>,
    /// The transaction status at its end; `None` within a pipeline or a `COPY`.
    pub status: Option<u8>,
}

impl Summary {
    pub fn of(reply: &[u8]) -> Self {
        let mut summary = Self::default();
        for (kind, body) in split(reply) {
            match kind {
                b'C' => summary.tags.extend(body.split(|byte| matches!(byte, b' ' | 0)).next().map(text)),
                // A statement that has reached its limit on rows has no tag, and neither has a function call.
                b's' | b'V' => summary.tags.push("SELECT".into()),
                b'E' if summary.error.is_none() => {
                    if let Some(Message::ErrorResponse(error)) = parse(&message(kind, body)).next() {
                        summary.error = Some(error_of(error.fields()));
                    }
                }
                _ => {}
            }
            if !b"ANS".contains(&kind) {
                summary.status = body.first().copied().filter(|_| kind == b'Z');
            }
        }
        summary
    }

    pub fn has_tag(&self, tags: &[&str]) -> bool {
        self.tags.iter().any(|tag| tags.contains(&&**tag))
    }
}

/// The process id that every connection is told. A notification from another connection has the next one.
pub const OWN_PROCESS: u32 = 1;

/// Removes what differs between runs: process ids, transaction ids and the addresses of rows.
pub(crate) fn scrub(reply: &[u8], own_process: u32) -> Vec<u8> {
    const CONFLICTS: [&[u8]; 4] = [b"C40P01", b"C40001", b"C55P03", b"C57014"];
    let mut scrubbed = Vec::with_capacity(reply.len());
    for (kind, body) in split(reply) {
        let fields = || body.split(|byte| *byte == 0);
        scrubbed.extend(match (kind, body.split_first_chunk()) {
            (b'A', Some((sender, rest))) => {
                let sender = OWN_PROCESS + u32::from(u32::from_be_bytes(*sender) != own_process);
                message(kind, &[&sender.to_be_bytes(), rest].concat())
            }
            (b'E', _) if fields().any(|field| CONFLICTS.contains(&field)) => {
                let is_deadlock = fields().any(|field| field == CONFLICTS[0]);
                let clean = |field: &[u8]| match field.first() {
                    // The server names the first cycle that it finds, and a deadlock can have several.
                    Some(b'D') if is_deadlock => b"DThe check leaves out the cycle.".into(),
                    Some(b'D' | b'W') => without_numbers(field),
                    _ => field.into(),
                };
                message(kind, &fields().map(clean).collect::<Vec<_>>().join(&0))
            }
            _ => message(kind, body),
        });
    }
    scrubbed
}

fn without_numbers(text: &[u8]) -> Vec<u8> {
    let runs = text.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    runs.flat_map(|run| if run[0].is_ascii_digit() { b"0" } else { run }).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suspended_portal_is_a_query() {
        assert_eq!(Summary::of(&[message(b's', b""), message(b'Z', b"I")].concat()).tags, ["SELECT"]);
    }

    #[test]
    fn a_request_that_leaves_a_portal_or_continues_one_is_not_self_contained() {
        let [bind, execute] = [b'B', b'E'].map(|kind| message(kind, b"\0"));
        let whole = [&bind[..], &execute, &sync()].concat();
        assert!(is_self_contained(&whole, &[]) && is_self_contained(&query("select"), &[]));
        assert!(!is_self_contained(&whole, &message(b's', b"")));
        assert!(!is_self_contained(&bind, &[]) && !is_self_contained(&execute, &[]));
        assert!(!is_self_contained(&[b'B', b'E'].map(|kind| message(kind, b"named\0")).concat(), &[]));
    }

    #[test]
    fn a_conflict_loses_its_ids_and_another_error_does_not() {
        let report = |code: &str, detail: &str| message(b'E', format!("C{code}\0Mat 12\0D{detail}\0\0").as_bytes());
        assert_eq!(scrub(&report("40001", "pivot 4711"), 1), report("40001", "pivot 0"));
        assert_eq!(scrub(&report("40P01", "one cycle"), 1), scrub(&report("40P01", "another"), 1));
        assert_eq!(scrub(&report("23505", "Key (id)=(17)"), 1), report("23505", "Key (id)=(17)"));
    }
}
