//! On a port, unsupported features and bad input get an error reply, and the connection stays usable.

use std::io::Read;

use bson::{Document, RawDocumentBuf, bson, doc, rawdoc};

use super::rules::{Db, index, insert, update};
use super::{Real, code};

#[test]
fn unsupported_features_are_refused_by_name() {
    let mut db = Db::new(Real::simulated(), "refusals");
    let unwind = doc! { "$unwind": { "path": "$l", "includeArrayIndex": "i" } };
    for (name, command) in [
        ("mapReduce", doc! { "mapReduce": "c" }),
        ("collation", doc! { "find": "c", "collation": { "locale": "de" } }),
        ("$where", doc! { "find": "c", "filter": { "$where": "true" } }),
        ("$regex", doc! { "find": "c", "filter": { "a": { "$regex": "(?=x)" } } }),
        ("snapshot", doc! { "find": "c", "readConcern": { "level": "snapshot" } }),
        ("tags", doc! { "find": "c", "$readPreference": { "mode": "nearest", "tags": [{ "dc": "a" }] } }),
        ("l.$", doc! { "find": "c", "projection": { "l.$": 1 } }),
        ("includeArrayIndex", doc! { "aggregate": "c", "pipeline": [unwind] }),
        ("validator", doc! { "create": "d", "validator": { "a": 1 } }),
        ("text", index(doc! { "key": { "a": "text" }, "name": "a" })),
        ("$mod", update(doc! {}, doc! { "$pull": { "l": { "$mod": [2, 0] } } })),
        ("MinKey", insert(doc! { "a": bson::Bson::MinKey })),
    ] {
        let reply = db.run(command);
        assert!(code(&reply) == 115 && reply.to_string().contains(name), "{name}: {reply}");
    }
    assert_eq!(db.all("v"), bson!([0]));
}

#[test]
fn extreme_values_are_stored_or_refused() {
    let mut db = Db::new(Real::simulated(), "extremes");
    let values = bson!([i64::MIN, i64::MAX, i64::MIN / 1000, bson::DateTime::MIN, bson::DateTime::MAX]);
    db.ok(update(doc! {}, doc! { "v": &values }));
    assert_eq!(db.all("v"), bson!([values]));
    assert_eq!(db.code(update(doc! {}, vec![doc! { "$set": { "v": { "$add": ["$$NOW", i64::MAX] } } }])), 2);
    assert_eq!(db.code(update(doc! {}, doc! { "$set": { "a.".repeat(30_000) + "a": 1 } })), 15);
    assert_eq!(db.code(update(doc! {}, vec![doc! { "$replaceWith": { "a": "$$ROOT" } }; 300])), 2);
    let nested = |depth| (1..depth).fold(Document::new(), |inner, _| doc! { "a": inner });
    db.ok(insert(nested(180)));
    assert_eq!(db.code(insert(nested(181))), 15);
}

fn frame(length: i32, body: &[u8]) -> Vec<u8> {
    [&[length, 0, 0, 2013, 0].map(i32::to_le_bytes).concat()[..], &[0], body].concat()
}

#[test]
fn malformed_bson_gets_an_error() {
    let mut server = Real::simulated();
    let deep = (0..5000).fold(RawDocumentBuf::new(), |inner, _| rawdoc! { "a": inner });
    let large = rawdoc! { "a": "x".repeat(17 << 20) };
    for (body, expected) in [(deep.as_bytes(), 15), (large.as_bytes(), 10334), (&[255, 255, 255, 127, 0], 22)] {
        assert_eq!(code(&server.exchange(&frame(21 + body.len() as i32, body))), expected);
    }
    assert_eq!(code(&server.answer(&doc! { "ping": 1 })), 0);
}

#[test]
fn an_invalid_message_length_closes_the_connection() {
    for length in [-1, 3, i32::MAX] {
        let mut server = Real::simulated();
        assert_eq!(code(&server.exchange(&frame(length, &[]))), 17);
        assert_eq!(server.stream.read(&mut [0]).unwrap(), 0);
    }
}

#[test]
fn the_server_announces_its_own_port() {
    let mut server = Real::simulated();
    let address = server.stream.peer_addr().unwrap().to_string();
    assert_eq!(server.answer(&doc! { "hello": 1 }).get("hosts"), Some(&bson!([address])));
}
