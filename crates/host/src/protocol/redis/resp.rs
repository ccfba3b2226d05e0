//! Replies as bytes, in version 2 or 3 of Redis' protocol.

use overtake_sim::names::Data;
use overtake_sim::stores::redis::Reply;

/// Writes a reply behind what is there.
pub fn write(reply: &Reply, version: u8, out: &mut Vec<u8>) {
    let three = version == 3;
    let list = |out: &mut Vec<u8>, kind: char, replies: &[Reply]| {
        head(out, kind, replies.len());
        replies.iter().for_each(|reply| write(reply, version, out));
    };
    match reply {
        Reply::Nil if !three => out.extend(b"$-1\r\n"),
        Reply::NoList if !three => out.extend(b"*-1\r\n"),
        Reply::Nil | Reply::NoList => out.extend(b"_\r\n"),
        Reply::Status(word) => line(out, '+', word),
        Reply::Error(why) => line(out, '-', why),
        Reply::Int(number) => line(out, ':', &Data::from(*number)),
        Reply::Double(score) if three => line(out, ',', &score.text().into()),
        Reply::Double(score) => bulk(out, '$', score.text().as_bytes()),
        Reply::Bulk(data) => bulk(out, '$', &data.to_program()),
        Reply::Verbatim(text) if three => bulk(out, '=', &[b"txt:", &*text.to_program()].concat()),
        Reply::Verbatim(text) => bulk(out, '$', &text.to_program()),
        Reply::Array(replies) => list(out, '*', replies),
        Reply::Set(replies) => list(out, if three { '~' } else { '*' }, replies),
        Reply::Push(replies) => list(out, if three { '>' } else { '*' }, replies),
        Reply::Many(replies) => replies.iter().for_each(|reply| write(reply, version, out)),
        Reply::Map(pairs) | Reply::Pairs(pairs) | Reply::Table(pairs) => {
            // Whether each pair is a list of its own.
            let nested = matches!((reply, three), (Reply::Pairs(_), true) | (Reply::Table(_), false));
            match three && !matches!(reply, Reply::Pairs(_)) {
                true => head(out, '%', pairs.len()),
                false => head(out, '*', pairs.len() * if nested { 1 } else { 2 }),
            }
            for (key, value) in pairs {
                if nested {
                    head(out, '*', 2);
                }
                write(key, version, out);
                write(value, version, out);
            }
        }
    }
}

pub(super) fn encode(reply: &Reply, version: u8) -> Vec<u8> {
    let mut bytes = Vec::new();
    write(reply, version, &mut bytes);
    bytes
}

pub(super) fn head(out: &mut Vec<u8>, kind: char, len: usize) {
    out.extend(format!("{kind}{len}\r\n").bytes());
}

fn line(out: &mut Vec<u8>, kind: char, text: &Data) {
    out.push(kind as u8);
    // A line has one end.
    out.extend(text.to_program().iter().map(|byte| if matches!(byte, b'\r' | b'\n') { b' ' } else { *byte }));
    out.extend(b"\r\n");
}

pub(super) fn bulk(out: &mut Vec<u8>, kind: char, bytes: &[u8]) {
    head(out, kind, bytes.len());
    out.extend(bytes);
    out.extend(b"\r\n");
}
