use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::*;
use crate::proptests::{feed, seeded, token_soup};
use crate::protocol::zookeeper::reply::unimplemented;

const TOKENS: &[&[u8]] = &[
    b"\0",
    b"\x01",
    b"\0\0\0\0",
    b"\0\0\0\x01",
    b"\0\0\0\x04",
    b"\xff\xff\xff\xff",
    b"\x7f\xff\xff\xff",
    b"\0\0\0\x02/a",
];

fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as i32).to_be_bytes(), bytes].concat()
}

fn request(xid: i32, op: i32, body: &[u8]) -> Vec<u8> {
    [&xid.to_be_bytes(), &op.to_be_bytes(), body].concat()
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn frames_round_trip(frames in vec(vec(any::<u8>(), 0..20), 0..4), size in 1..30usize) {
        let bytes: Vec<u8> = frames.iter().flat_map(|frame| sized(frame)).collect();
        prop_assert_eq!(feed(&bytes, size, next_frame), (frames, None));
    }

    #[test]
    fn a_write_is_read_whole_or_rejected(
        path in "(/[a-z]{1,3}){1,3}",
        data in vec(any::<u8>(), 0..20),
        version in 0..i32::MAX,
        cut: Index,
    ) {
        let body = [sized(path.as_bytes()), sized(&data), version.to_be_bytes().into()].concat();
        let bytes = request(1, op::SET_DATA, &body);
        let data = Some(Text::from_bytes(&data));
        let expected = Request::Write(Write::SetData { path: Text::new(&path), data, version: Some(version) });
        prop_assert!(matches!(Frame::read(&bytes).unwrap().ask, Ask::Request(read) if read == expected));
        prop_assert_eq!(Frame::read(&bytes[..cut.index(bytes.len())]).err(), Some(Malformed));
    }

    #[test]
    fn any_body_is_rejected_or_answered_under_its_xid(
        xid: i32,
        op in prop_oneof![0..24, 100..108],
        body in token_soup(TOKENS),
    ) {
        let bytes = request(xid, op, &body);
        let reply = Frame::read(&bytes).map_or_else(|_| unimplemented(&bytes, 0), |frame| frame.error(0, 0));
        prop_assert_eq!(&reply[4..8], xid.to_be_bytes());
        if let Ok(connect) = Connect::read(&body) {
            prop_assert!(body[28..].starts_with(&connect.password));
        }
    }
}
