//! Splits both directions of a MongoDB connection into messages, writes requests and reads replies.

use bson::Document;

pub use super::wire::expects_reply;
use super::wire::{self, Asked};

pub fn request_len(bytes: &[u8]) -> Option<usize> {
    Some(wire::first_message(bytes)?.unwrap_or(bytes).len())
}

pub fn reply_len(bytes: &[u8]) -> Option<usize> {
    request_len(bytes)
}

/// The command in a request, with document sequences as fields. That of a malformed request is empty.
pub fn command(request: &[u8]) -> Document {
    wire::read_command(request).unwrap_or_default()
}

pub fn request(database: &str, mut command: Document) -> Vec<u8> {
    command.insert("$db", database);
    wire::message(Asked::default(), &command)
}

/// The document in a reply. That of a malformed reply is empty.
pub fn body(reply: &[u8]) -> Document {
    reply.get(wire::reply_offset(reply)..).and_then(|bytes| Document::from_reader(bytes).ok()).unwrap_or_default()
}

/// A well-formed reply with another document.
pub fn with_body(mut reply: Vec<u8>, body: &Document) -> Vec<u8> {
    reply.truncate(wire::reply_offset(&reply));
    wire::finish(reply, body)
}

#[cfg(test)]
mod tests {
    use bson::doc;

    use super::*;
    use crate::proptests::assert_frames;

    #[test]
    fn the_body_of_a_reply_is_replaced_in_either_protocol() {
        let ping = request("admin", doc! { "ping": 1 });
        assert_eq!(command(&ping), doc! { "ping": 1, "$db": "admin" });
        let mut query = ping.clone();
        query[12..16].copy_from_slice(&2004_i32.to_le_bytes());
        for mut request in [ping, query] {
            let asked = wire::take_frame(&mut request).unwrap().asked;
            let [old, new] = [doc! { "ok": 1 }, doc! { "me": "a" }].map(|body| wire::message(asked, &body));
            assert_frames(reply_len, &[&old, &new]);
            assert_eq!(with_body(old, &body(&new)), new);
            assert_eq!(body(&new), doc! { "me": "a" });
        }
    }
}
